using System.Runtime.CompilerServices;
using RedisLocking.Core.Locks;
using RedisLocking.Core.Requests.Transactions;

namespace RedisLocking.EntityFrameworkCore.Tokens;

/// <summary>Represents a context that is notified when a request that has used it completes.</summary>
internal interface IRequestObserver
{
    /// <summary>Reports that the request completes, or that its sender has stopped waiting for it.</summary>
    void OnRequestCompleting(RunningRequest request);
}

/// <summary>Holds the fence's state of one request: the <see cref="LockSet"/> that all of its commands share, and the contexts that it has used.</summary>
internal sealed class RequestState(RunningRequest request)
{
    private const int MinCleanupCount = 64;

    private static readonly ConditionalWeakTable<RunningRequest, RequestState> ByRequest = [];

    // The references are weak, because a leader can run for days, and use any number of contexts that it never disposes.
    private readonly HashSet<WeakReference<IRequestObserver>> _observers = [];

    // The collected contexts are removed whenever the count has doubled, so that the average cost of adding one is constant.
    private int _cleanupCount = MinCleanupCount;
    private bool _isSubscribed;
    private LocksOfLease? _locks;
    private Combination? _lastCombination;

    /// <summary>Gets the locks of the request, which must have a lease.</summary>
    public LockSet Locks
    {
        get
        {
            // An endpoint gets another lease if it acquires a lock after model binding.
            var lease = request.Lease!;
            var cached = _locks;
            if (cached is null || !ReferenceEquals(cached.Lease, lease))
                _locks = cached = new LocksOfLease(lease, CreateLocks(lease));
            return cached.Locks;
        }
    }

    public static RequestState From(RunningRequest request) => ByRequest.GetOrAdd(request, static request => new RequestState(request));

    /// <summary>Returns the state of a request, or null if it has no exclusive lock. Read locks and semaphore permits can't be fenced.</summary>
    public static RequestState? Find(RunningRequest request) => request is { Lease: not null, Policy: { } policy } && policy.CanGuard() ? From(request) : null;

    /// <summary>Returns the locks of the request, followed by the locks of its enclosing requests.</summary>
    public LockSet CombineWith(LockSet enclosing)
    {
        var locks = Locks;
        var cached = _lastCombination;
        if (cached is null || cached.Locks != locks || cached.Enclosing != enclosing)
            _lastCombination = cached = new Combination(locks, enclosing, locks.Union(enclosing));
        return cached.All;
    }

    public void AddObserver(WeakReference<IRequestObserver> observer)
    {
        lock (_observers)
        {
            if (_observers.Count >= _cleanupCount)
            {
                _observers.RemoveWhere(static reference => !reference.TryGetTarget(out _));
                _cleanupCount = Math.Max(MinCleanupCount, 2 * _observers.Count);
            }

            _observers.Add(observer);
            if (!_isSubscribed)
                request.OnCompleting(Notify);
            _isSubscribed = true;
        }
    }

    public void RemoveObserver(WeakReference<IRequestObserver> observer)
    {
        lock (_observers)
            _observers.Remove(observer);
    }

    private LockSet CreateLocks(ILockLease lease) => [.. lease.Flatten().Select(singleLease => HeldLock.GetOrCreate(singleLease, request))];

    private void Notify()
    {
        // A context calls this class while it holds its own lock, so it must not be notified under the lock of the set.
        WeakReference<IRequestObserver>[] references;
        lock (_observers)
            references = [.. _observers];

        foreach (var reference in references)
        {
            if (reference.TryGetTarget(out var observer))
                observer.OnRequestCompleting(request);
        }
    }

    private sealed record LocksOfLease(ILockLease Lease, LockSet Locks);

    private sealed record Combination(LockSet Locks, LockSet Enclosing, LockSet All);
}
