namespace RedisLocking.Cli.Tests.Driving;

/// <summary>Represents a temporary file to which multiple commands append lines.</summary>
internal sealed class Journal : IDisposable
{
    private readonly string _path = Path.GetTempFileName();

    /// <summary>Returns a command that logs its start, sleeps, and logs its completion.</summary>
    public string[] CreateCommand(string name, string pause = "0.2") =>
        ["sh", "-c", $"echo begin {name} >> {_path}; sleep {pause}; echo end {name} >> {_path}"];

    public IReadOnlyList<string> Lines => File.ReadAllLines(_path);

    /// <summary>Asserts that each command completed before the next one started.</summary>
    public void ShouldBeSequential(int commandCount)
    {
        var lines = Lines;
        lines.Count.ShouldBe(2 * commandCount);
        foreach (var pair in lines.Chunk(2))
        {
            var name = pair[0].Split(' ')[1];
            pair.ShouldBe([$"begin {name}", $"end {name}"]);
        }
    }

    public void Dispose() => File.Delete(_path);
}
