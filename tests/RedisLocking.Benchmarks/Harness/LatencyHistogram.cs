using System.Diagnostics;
using System.Numerics;

namespace RedisLocking.Benchmarks.Harness;

/// <summary>
/// Counts durations in buckets whose width is at most 1/128 of their value. Memory use is constant, and histograms from multiple processes can
/// be merged. This type isn't thread-safe.
/// </summary>
internal sealed class LatencyHistogram
{
    private const int PrecisionBits = 7;
    private const int LinearBucketCount = 1 << (PrecisionBits + 1);

    private readonly long[] _counts = new long[GetBucket(long.MaxValue) + 1];

    public LatencyHistogram()
    {
    }

    /// <summary>Initializes a histogram that merges results of <see cref="ToSparse"/>.</summary>
    public LatencyHistogram(IEnumerable<IReadOnlyDictionary<int, long>> sparseHistograms)
    {
        foreach (var (bucket, count) in sparseHistograms.SelectMany(histogram => histogram))
            _counts[bucket] += count;
    }

    public long Count => _counts.Sum();

    /// <summary>Records a duration in <see cref="Stopwatch"/> ticks.</summary>
    public void Add(long ticks) => _counts[GetBucket(Math.Max(ticks, 0))]++;

    /// <summary>Returns the nonempty buckets, for sending to another process.</summary>
    public Dictionary<int, long> ToSparse() =>
        Enumerable.Range(0, _counts.Length).Where(bucket => _counts[bucket] > 0).ToDictionary(bucket => bucket, bucket => _counts[bucket]);

    /// <summary>Returns a percentile in microseconds. The fraction is from 0 to 1.</summary>
    public double GetPercentileMicroseconds(double fraction)
    {
        var remainingSamples = Math.Max(1, (long)Math.Ceiling(fraction * Count));
        for (var bucket = 0; bucket < _counts.Length; bucket++)
        {
            remainingSamples -= _counts[bucket];
            if (remainingSamples <= 0)
                return GetMidpoint(bucket) * 1e6 / Stopwatch.Frequency;
        }

        throw new InvalidOperationException("Cannot compute a percentile without samples.");
    }

    // Each value below 256 has its own bucket. Above that, each power of two is divided into 128 buckets, so 256 and 257 share one.
    private static int GetBucket(long ticks)
    {
        if (ticks < LinearBucketCount)
            return (int)ticks;

        var shift = BitOperations.Log2((ulong)ticks) - PrecisionBits;
        return (shift << PrecisionBits) + (int)(ticks >> shift);
    }

    private static double GetMidpoint(int bucket)
    {
        if (bucket < LinearBucketCount)
            return bucket;

        var shift = (bucket >> PrecisionBits) - 1;
        return (bucket - (shift << PrecisionBits) + 0.5) * (1L << shift);
    }
}
