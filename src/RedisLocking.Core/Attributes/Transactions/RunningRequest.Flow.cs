namespace RedisLocking.Core.Attributes.Transactions;

// How code finds the requests that it runs in.
internal partial class RunningRequest
{
    private static readonly AsyncLocal<RunningRequest?> Current = new();
    private static readonly LockLeaseAccessor Accessor = new();

    private RunningRequest? _around;
    private bool _hasStarted;
    private volatile bool _hasEnded;

    /// <summary>The innermost request of the current flow that has a lock or a fence.</summary>
    public static RunningRequest? Innermost => Find(IsProtected);

    /// <summary>The next such request around this one.</summary>
    public RunningRequest? Around => FindFrom(_around, IsProtected);

    public bool HasEnded => _hasEnded;

    /// <summary>All requests of the current flow, the innermost first.</summary>
    public static IEnumerable<RunningRequest> OfFlow()
    {
        for (var request = Running(Current.Value); request is not null; request = Running(request._around))
            yield return request;
    }

    /// <summary>The first of <see cref="OfFlow"/> that matches. It allocates nothing.</summary>
    public static RunningRequest? Find(Func<RunningRequest, bool> matches) => FindFrom(Current.Value, matches);

    /// <summary>Lets the calling <c>async</c> method, and the tasks that it starts, run in this request. The result hides the lease again.</summary>
    public IDisposable? Enter()
    {
        if (Running(Current.Value) is var around && around != this)
            _around = around;
        Current.Value = this;
        if (!Interlocked.Exchange(ref _hasStarted, true) && Lease is not null)
            Transactions?.NoteStart(this);
        return Policy is null ? null : Accessor.Follow(() => (LeaseOfHandler, Parts));
    }

    // The one rule for a task that outlives its request: it belongs to the next request around that one which still runs, or to none.
    private static RunningRequest? Running(RunningRequest? request)
    {
        while (request is { _hasEnded: true })
            request = request._around;
        return request;
    }

    private static RunningRequest? FindFrom(RunningRequest? start, Func<RunningRequest, bool> matches)
    {
        var request = Running(start);
        while (request is not null && !matches(request))
            request = Running(request._around);
        return request;
    }

    private static bool IsProtected(RunningRequest request) => request.Lease is not null || request.MayGetLease || request.IsFenced;
}
