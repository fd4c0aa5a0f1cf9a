using System.Globalization;

namespace RedisLocking.Optimistic.Tests;

/// <summary>Provides test sizes. The defaults suit every test run, and environment variables override them for longer runs.</summary>
internal static class LongRun
{
    /// <summary>Gets how often two callers concurrently add to one value (<c>OPTIMISTIC_ROUNDS</c>). Use 10,000 for a long run.</summary>
    public static int Rounds { get; } = ReadVariable("OPTIMISTIC_ROUNDS", defaultValue: 200);

    /// <summary>Gets how many sequence numbers eight processes allocate (<c>OPTIMISTIC_NUMBERS</c>). Use 1,000,000 for a long run.</summary>
    public static int Numbers { get; } = ReadVariable("OPTIMISTIC_NUMBERS", defaultValue: 20_000);

    /// <summary>Gets how long eight processes write while eight watches read (<c>OPTIMISTIC_SECONDS</c>). Use 60 for a long run.</summary>
    public static TimeSpan Duration { get; } = TimeSpan.FromSeconds(ReadVariable("OPTIMISTIC_SECONDS", defaultValue: 3));

    private static int ReadVariable(string name, int defaultValue) =>
        Environment.GetEnvironmentVariable(name) is { Length: > 0 } text ? int.Parse(text, CultureInfo.InvariantCulture) : defaultValue;
}
