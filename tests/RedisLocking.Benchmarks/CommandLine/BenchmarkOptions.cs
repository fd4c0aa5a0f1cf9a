using RedisLocking.Benchmarks.Outages;

namespace RedisLocking.Benchmarks.CommandLine;

/// <summary>Represents the command-line options.</summary>
internal sealed record BenchmarkOptions
{
    /// <summary>Gets the names of the scenarios to run.</summary>
    public IReadOnlyList<string> Scenarios { get; init; } = [];

    /// <summary>Gets the title of the only case to run, or null to run all cases.</summary>
    public string? Case { get; init; }

    /// <summary>Gets the time that the network cases add to each round trip.</summary>
    public TimeSpan Latency { get; init; } = TimeSpan.FromMilliseconds(1);

    /// <summary>Gets the Redis endpoint as <c>HOST:PORT</c>, or null to start a private server.</summary>
    public string? Redis { get; init; }

    /// <summary>Gets the path of the Markdown page to update with the results, or null.</summary>
    public string? Page { get; init; }

    /// <summary>Gets a value indicating whether to print one JSON object per line instead of tables.</summary>
    public bool Json { get; init; }

    /// <summary>Gets the number of rounds in which the participants alternate.</summary>
    public int Rounds { get; init; } = 4;

    /// <summary>Gets the concurrency levels for the scenarios that support them, or null to use each scenario's defaults.</summary>
    public IReadOnlyList<int>? Workers { get; init; }

    /// <summary>Gets a value indicating whether to use short rounds, which verify that the scenarios run but don't produce reliable results.</summary>
    public bool Quick { get; init; }

    public OutageOptions Outage { get; init; } = OutageOptions.Default;

    public bool Help { get; init; }

    public bool IncludesCase(string title) => Case is null || Case == title;
}

/// <summary>The exception that is thrown when the command line is invalid.</summary>
internal sealed class UsageException(string message) : Exception(message);
