namespace RedisLocking.EntityFrameworkCore.Tokens;

/// <summary>Represents a timestamp together with its clock. Nested requests can have different clocks, because not every request has a scope.</summary>
internal sealed class ClockReading(TimeProvider time)
{
    private readonly long _timestamp = time.GetTimestamp();

    public TimeSpan Elapsed => time.GetElapsedTime(_timestamp);
}
