namespace DuplicateRegistrations.CommandLine;

/// <summary>Represents the command-line options.</summary>
internal sealed record JobOptions
{
    /// <summary>Gets the number of API servers.</summary>
    public int Servers { get; init; } = 2;

    /// <summary>Gets the number of distinct users to register.</summary>
    public int Users { get; init; } = 20;

    /// <summary>Gets the number of identical requests that each user sends concurrently.</summary>
    public int Requests { get; init; } = 50;

    /// <summary>Gets the Redis endpoint as <c>HOST:PORT</c>, or null to start a private server.</summary>
    public string? Redis { get; init; }

    public bool Json { get; init; }

    public bool Help { get; init; }
}

/// <summary>The exception that is thrown when the command line is invalid.</summary>
internal sealed class UsageException(string message) : Exception(message);
