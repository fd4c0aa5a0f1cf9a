using System.Collections.Concurrent;

namespace RedisLocking.Outage.Tests.Oracle;

/// <summary>Records what an application observes: the result of each step, and each run of its work.</summary>
internal sealed class Transcript
{
    private const string WorkLine = "work";

    private readonly ConcurrentQueue<string> _lines = new();

    public string[] Lines => [.. _lines];

    public int WorkCount => _lines.Count(line => line == WorkLine);

    public void Add(string line) => _lines.Enqueue(line);

    /// <summary>Simulates work that must run once. Each run returns a different result.</summary>
    public string DoWork()
    {
        Add(WorkLine);
        return $"run {WorkCount}";
    }
}
