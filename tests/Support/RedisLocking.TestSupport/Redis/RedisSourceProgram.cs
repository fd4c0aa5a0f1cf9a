namespace RedisLocking.TestSupport;

/// <summary>Prints the source of Redis that the tests select on this machine. Directory.Solution.targets needs it before the tests are discovered.</summary>
internal static class RedisSourceProgram
{
    private static async Task Main() => Console.WriteLine(await RedisSource.GetNameAsync());
}
