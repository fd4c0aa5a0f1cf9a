namespace RedisLocking.Core.Attributes.Policies;

/// <summary>A thread-safe flag that ensures that a configuration error is logged once instead of for each request.</summary>
internal sealed class FirstReport
{
    private int _isTaken;

    /// <summary>Sets the flag. Returns true only for the first call.</summary>
    public bool TryTake() => Interlocked.Exchange(ref _isTaken, 1) == 0;
}
