namespace RedisLocking.Benchmarks.CommandLine;

/// <summary>What to measure, and how.</summary>
internal sealed record BenchmarkOptions
{
    /// <summary>The names of the scenarios to run.</summary>
    public IReadOnlyList<string> Scenarios { get; init; } = [];

    /// <summary>The Redis to use, <c>HOST:PORT</c>; null: a private one.</summary>
    public string? Redis { get; init; }

    /// <summary>The Markdown page whose tables are replaced by the results; null: none.</summary>
    public string? Page { get; init; }

    /// <summary>One JSON object per line instead of tables.</summary>
    public bool Json { get; init; }

    /// <summary>How often all that is compared takes turns.</summary>
    public int Rounds { get; init; } = 4;

    /// <summary>How many work at once, in the scenarios that let one choose; null: each scenario's own.</summary>
    public IReadOnlyList<int>? Workers { get; init; }

    /// <summary>Shorter rounds, to see that everything runs; too short for figures that are quoted.</summary>
    public bool Quick { get; init; }

    public bool Help { get; init; }
}

/// <summary>The command line is wrong; the message says what and how.</summary>
internal sealed class UsageException(string message) : Exception(message);
