namespace RedisLocking.Core.Threads;

/// <summary>
/// Marks the current thread while it renews leases or signals their loss. Application code can be slow or block, so it must not run on a
/// marked thread. Log entries and measurements are queued instead, and no span is started.
/// </summary>
internal readonly ref struct TimeCritical
{
    [ThreadStatic]
    private static bool _isActive;

    private readonly bool _wasActive;

    private TimeCritical(bool wasActive) => _wasActive = wasActive;

    public static bool IsActive => _isActive;

    /// <summary>Marks the thread until the result is disposed.</summary>
    public static TimeCritical Enter() => EnterIf(isCritical: true);

    /// <summary>Marks the thread if <paramref name="isCritical"/> is true, for code that handles both renewals and other calls.</summary>
    public static TimeCritical EnterIf(bool isCritical)
    {
        var scope = new TimeCritical(_isActive);
        _isActive |= isCritical;
        return scope;
    }

    public void Dispose() => _isActive = _wasActive;
}
