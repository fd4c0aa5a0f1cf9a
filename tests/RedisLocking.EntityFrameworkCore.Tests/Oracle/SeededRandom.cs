using CsCheck;

namespace RedisLocking.EntityFrameworkCore.Tests.Oracle;

internal static class SeededRandom
{
    // 2^64 divided by the golden ratio, as in Fibonacci hashing.
    private const ulong ScatterFactor = 0x9E3779B97F4A7C15;

    /// <summary>Creates a reproducible random number generator. The seed is scattered, because adjacent states produce similar first numbers.</summary>
    /// <param name="stream">Selects an independent sequence for each kind of generated test.</param>
    /// <param name="seed">The seed that a finding reports.</param>
    public static PCG Create(uint stream, int seed) => new(stream, unchecked((ulong)(seed + 1) * ScatterFactor));
}
