using RedisLocking.Core.Locks;

namespace RedisLocking.Core.Requests.Transactions;

// Tracks the running requests of each async flow (a call chain that shares AsyncLocal values), so that code can find the request that it runs in and the
// requests that enclose it.
internal partial class RunningRequest
{
    private static readonly AsyncLocal<RunningRequest?> Current = new();
    private static readonly LockLeaseAccessor Accessor = new();

    private RunningRequest? _enclosing;
    private bool _hasStarted;
    private volatile bool _hasEnded;

    /// <summary>Gets the innermost request of the current async flow that has a lease, can still acquire one, or is <c>[Fenced]</c>.</summary>
    public static RunningRequest? Innermost => Find(IsProtected);

    /// <summary>
    /// Gets the <see cref="Transactions"/> of <see cref="Innermost"/>. A <see cref="RunningLease"/> without a scope doesn't hide those of its caller.
    /// </summary>
    public static ApplicationTransactions? InnermostTransactions =>
        Find(static request => IsProtected(request) && request is not RunningLease { Scope: null })?.Transactions;

    /// <summary>Gets the nearest enclosing request that has a lease, can still acquire one, or is <c>[Fenced]</c>.</summary>
    public RunningRequest? Enclosing => FindFrom(_enclosing, IsProtected);

    public bool HasEnded => _hasEnded;

    /// <summary>Returns all running requests of the current async flow, starting with the innermost.</summary>
    public static IEnumerable<RunningRequest> InCurrentFlow()
    {
        for (var request = FindRunning(Current.Value); request is not null; request = FindRunning(request._enclosing))
            yield return request;
    }

    /// <summary>Returns the first request of <see cref="InCurrentFlow"/> that matches, without allocating.</summary>
    public static RunningRequest? Find(Func<RunningRequest, bool> matches) => FindFrom(Current.Value, matches);

    /// <summary>Returns the innermost request of the current async flow that matches, even if it has completed.</summary>
    public static RunningRequest? FindIncludingEnded(Func<RunningRequest, bool> matches)
    {
        var request = Current.Value;
        while (request is not null && !matches(request))
            request = request._enclosing;
        return request;
    }

    /// <summary>Determines whether the lease of a single lock is part of <see cref="Lease"/>.</summary>
    public bool HasLease(ILockLease singleLease) => Lease?.Flatten().Contains(singleLease) is true;

    /// <summary>
    /// Makes this the current request for the calling <c>async</c> method and the tasks that it starts. Disposing the result hides the lease from
    /// <see cref="LockLeaseAccessor"/> again. The result is null if the request has no lock policy.
    /// </summary>
    public IDisposable? Enter()
    {
        // A request can be entered repeatedly, and must not become its own enclosing request.
        var enclosing = FindRunning(Current.Value);
        if (enclosing != this)
            _enclosing = enclosing;
        Current.Value = this;

        var wasStarted = Interlocked.Exchange(ref _hasStarted, true);
        if (!wasStarted && Lease is not null)
            Transactions?.OnRequestStarted(this);

        if (Policy is null)
            return null;
        return Accessor.Follow(() => (HandlerLease, Parts));
    }

    // A task that outlives its request belongs to the nearest enclosing request that is still running, or to none.
    private static RunningRequest? FindRunning(RunningRequest? request)
    {
        while (request is { _hasEnded: true })
            request = request._enclosing;
        return request;
    }

    private static RunningRequest? FindFrom(RunningRequest? start, Func<RunningRequest, bool> matches)
    {
        var request = FindRunning(start);
        while (request is not null && !matches(request))
            request = FindRunning(request._enclosing);
        return request;
    }

    private static bool IsProtected(RunningRequest request) => request.Lease is not null || request.MayGetLease || request.IsFenced;
}
