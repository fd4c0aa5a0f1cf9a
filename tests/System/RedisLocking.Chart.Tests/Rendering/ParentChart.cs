namespace RedisLocking.Chart.Tests.Rendering;

/// <summary>Represents a user's chart that includes this chart as a subchart.</summary>
internal sealed class ParentChart : IDisposable
{
    /// <summary>Initializes a new instance of the <see cref="ParentChart"/> class in a temporary directory.</summary>
    /// <param name="aliases">The aliases of the subchart. Each is enabled by <c>ALIAS.enabled</c>.</param>
    public ParentChart(params string[] aliases)
    {
        var dependencies = aliases.Select(alias => $$"""  - { name: redis-locking, version: ">=0.0.0-0", alias: {{alias}}, condition: {{alias}}.enabled }""");
        ChartCopy.Write(Path.Combine(Folder, "charts", "redis-locking"));
        File.WriteAllText(Path.Combine(Folder, "Chart.yaml"), $"""
            apiVersion: v2
            name: shop
            version: 1.0.0
            dependencies:
            {string.Join('\n', dependencies)}
            """);
    }

    public string Folder { get; } = Directory.CreateTempSubdirectory("redis-locking-parent-").FullName;

    public void Dispose() => Directory.Delete(Folder, recursive: true);
}
