namespace RedisLocking.Core.Attributes.Policies;

/// <summary>Lets one mistake of the application be logged once, and not for each request.</summary>
internal sealed class FirstReport
{
    private int _isTaken;

    /// <summary>Returns true only once.</summary>
    public bool TryTake() => Interlocked.Exchange(ref _isTaken, 1) == 0;
}
