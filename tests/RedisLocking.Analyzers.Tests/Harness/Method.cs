namespace RedisLocking.Analyzers.Tests.Harness;

/// <summary>Builds source code for tests that analyze statements.</summary>
internal static class Method
{
    /// <summary>Wraps the statements in an async method whose parameters are a lock, a wait time and a cancellation token.</summary>
    public static string With(string statements) =>
        "public static class Work\n{\n"
        + "    public static async Task RunAsync(IDistributedLock one, TimeSpan wait, CancellationToken ct)\n    {\n"
        + string.Concat(statements.ReplaceLineEndings("\n").Split('\n').Select(line => line.Length == 0 ? "\n" : $"        {line}\n"))
        + "    }\n\n"
        + "    private static Task DoAsync(object? with = null) => Task.FromResult(with);\n}\n";
}
