namespace RedisLocking.Server.Contention;

/// <summary>
/// Counts durations in buckets that start at 0.1 ms and grow by the square root of two. A quantile is reported as the upper bound of its bucket, or as 0
/// for the first bucket.
/// </summary>
internal sealed class WaitHistogram
{
    private const double FirstBucketSeconds = 0.0001;
    private const double BucketsPerDoubling = 2;
    private const int BucketCount = 48;

    private readonly int[] _counts = new int[BucketCount];
    private int _count;

    public void Add(double seconds)
    {
        var bucket = seconds <= FirstBucketSeconds ? 0 : (int)Math.Ceiling(BucketsPerDoubling * Math.Log2(seconds / FirstBucketSeconds));
        _counts[Math.Min(bucket, BucketCount - 1)]++;
        _count++;
    }

    public void Add(WaitHistogram other)
    {
        for (var bucket = 0; bucket < BucketCount; bucket++)
            _counts[bucket] += other._counts[bucket];
        _count += other._count;
    }

    /// <summary>Returns the duration, in seconds, that the given fraction of all durations doesn't exceed. Returns 0 if there are none.</summary>
    public double GetQuantile(double fraction)
    {
        if (_count == 0)
            return 0;

        var remaining = (int)Math.Ceiling(fraction * _count);
        for (var bucket = 0; bucket < BucketCount; bucket++)
        {
            remaining -= _counts[bucket];
            if (remaining <= 0)
                return bucket == 0 ? 0 : FirstBucketSeconds * Math.Pow(2, bucket / BucketsPerDoubling);
        }

        return 0;
    }
}
