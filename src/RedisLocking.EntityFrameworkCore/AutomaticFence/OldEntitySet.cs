using Microsoft.EntityFrameworkCore;
using RedisLocking.EntityFrameworkCore.Reloading;

namespace RedisLocking.EntityFrameworkCore.AutomaticFence;

/// <summary>Determines which entities of a context were loaded before the current locks of one level (see <see cref="OldEntityTracker"/>).</summary>
/// <param name="context">The context.</param>
/// <param name="hasRead">Whether the context has already sent a query.</param>
internal sealed class OldEntitySet(DbContext context, bool hasRead)
{
    private HashSet<object>? _loadedBeforeLock;
    private HashSet<object>? _attachedAfterRead;

    // True if the next command under a lock must treat all tracked entities as old.
    private bool _hasReadWithoutLock = hasRead;

    // The leases of the previous request, if the context has sent no command without them since. Its entities aren't stale under the same leases.
    private IReadOnlyList<HeldLock> _previousLocks = [];

    // The previous request, if its work wasn't committed when it completed. Until that commit, its locks still protect its entities.
    private UncommittedRequest? _uncommitted;

    /// <summary>Returns a test for whether an entity was loaded before the locks, or null if no entity was.</summary>
    public Func<object, bool>? GetFilter(IReadOnlyList<HeldLock> locks)
    {
        if (locks.Count == 0)
            return null;

        ApplyCommit();
        if (AreAllOld(locks))
            return entity => _attachedAfterRead?.Contains(entity) is not true;
        return _loadedBeforeLock is { Count: > 0 } old ? old.Contains : null;
    }

    /// <summary>If the tracked entities might be stale, the first command under a lock marks them as loaded before that lock.</summary>
    public void OnCommand(IReadOnlyList<HeldLock> locks, bool isQuery)
    {
        ApplyCommit();
        if (locks.Count == 0)
        {
            _hasReadWithoutLock |= isQuery;
            if (_hasReadWithoutLock)
                _loadedBeforeLock = null;
        }
        else
        {
            if (AreAllOld(locks))
                _loadedBeforeLock = FindLoadedEntities();
            _hasReadWithoutLock = false;
            _uncommitted = null;
        }

        _attachedAfterRead = null;
        _previousLocks = [];
    }

    /// <inheritdoc cref="OldEntityTracker.OnAttached"/>
    public void OnAttached(object entity, List<HeldLock> locks)
    {
        ApplyCommit();
        if (!_hasReadWithoutLock || !locks.Exists(held => held.HasRead))
            return;

        _attachedAfterRead ??= new HashSet<object>(ReferenceEqualityComparer.Instance);
        _attachedAfterRead.Add(entity);
    }

    /// <inheritdoc cref="OldEntityTracker.OnRequestCompleted"/>
    public void OnRequestCompleted(List<HeldLock> locks, Func<bool> isUncommitted)
    {
        _uncommitted = new UncommittedRequest(locks, isUncommitted);
        ApplyCommit();
    }

    private bool AreAllOld(IReadOnlyList<HeldLock> locks) => _hasReadWithoutLock && !locks.All(_previousLocks.Contains);

    // An entity that was loaded under a previous lease is as stale as one that was loaded without a lock.
    private void ApplyCommit()
    {
        if (_uncommitted is not { } request || request.IsUncommitted())
            return;

        if (!_hasReadWithoutLock)
            _previousLocks = request.Locks;
        _hasReadWithoutLock = true;
        _uncommitted = null;
    }

    private HashSet<object> FindLoadedEntities()
    {
        var entities = TrackedEntities.ToEntitySet(TrackedEntities.GetWithoutDetection(context).Where(entry => entry.State != EntityState.Added));
        entities.ExceptWith(_attachedAfterRead ?? []);
        return entities;
    }

    private sealed record UncommittedRequest(List<HeldLock> Locks, Func<bool> IsUncommitted);
}
