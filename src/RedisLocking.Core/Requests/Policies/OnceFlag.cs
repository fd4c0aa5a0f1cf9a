namespace RedisLocking.Core.Requests.Policies;

/// <summary>A thread-safe flag that ensures that a configuration error is logged once instead of for each request.</summary>
internal sealed class OnceFlag
{
    private int _isSet;

    /// <summary>Sets the flag. Returns true only for the first call.</summary>
    public bool TrySet() => Interlocked.Exchange(ref _isSet, 1) == 0;
}
