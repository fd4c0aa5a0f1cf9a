using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.ChangeTracking;
using Microsoft.EntityFrameworkCore.Diagnostics;
using RedisLocking.Core.Attributes.Transactions;
using RedisLocking.EntityFrameworkCore.Tracking;

namespace RedisLocking.EntityFrameworkCore.OwnTransactions;

/// <summary>
/// Tracks the entities that were loaded before a lock was acquired, or that are still unsaved when their request completes. It doesn't modify them.
/// </summary>
internal sealed class LockedEntityTracker(DbContext context)
{
    private readonly List<(HeldLock Lock, HashSet<object> Entities)> _unsaved = [];
    private HashSet<object>? _loadedBefore;
    private HashSet<object>? _attachedAfterRead;
    private bool _hasReadWithoutLock;
    private Outlived? _outlived;

    public bool HasUnsaved => _unsaved.Count > 0;

    /// <summary>Returns the locks of completed requests whose changes are still unsaved. The save that writes those changes is also fenced.</summary>
    public IEnumerable<HeldLock> GetLocksOfUnsavedChanges()
    {
        ForgetSaved();
        return [.. _unsaved.Select(left => left.Lock)];
    }

    /// <summary>
    /// Removes the locks whose changes are no longer pending. Call this after each save, because a later change to the same entity isn't made under those
    /// locks.
    /// </summary>
    public void ForgetSaved()
    {
        if (_unsaved.Count == 0)
            return;

        // Enumerate the change tracker again, because a cached entry would retain its state after ChangeTracker.Clear.
        var unsaved = TrackedEntities.ToEntitySet(GetEntriesWithoutDetection().Where(TrackedEntities.IsUnsaved));
        _unsaved.RemoveAll(left => !left.Entities.Overlaps(unsaved));
    }

    public void Clear()
    {
        _unsaved.Clear();
        _loadedBefore = null;
        _attachedAfterRead = null;
        _hasReadWithoutLock = false;
        _outlived = null;
    }

    /// <summary>Call this before each command. If it saves changes that a completed request has left without a lock, returns that request.</summary>
    public RunningRequest? OnCommand(IReadOnlyList<HeldLock> locks, CommandSource source)
    {
        if (locks.Count == 0)
        {
            _loadedBefore = null;
            _hasReadWithoutLock |= source is CommandSource.LinqQuery or CommandSource.FromSqlQuery;
        }
        else if (_hasReadWithoutLock)
        {
            _loadedBefore = TrackedEntities.ToEntitySet(GetEntriesWithoutDetection().Where(CanOverwrite));
            _loadedBefore.ExceptWith(_attachedAfterRead ?? []);
            _hasReadWithoutLock = false;
        }

        _attachedAfterRead = null;

        // A save under a new lock belongs to a later request. A save under the surrounding locks doesn't.
        if (_outlived is { } outlived && !locks.All(outlived.Around.Contains))
            _outlived = null;
        return source == CommandSource.SaveChanges ? Interlocked.Exchange(ref _outlived, null)?.Request : null;
    }

    /// <summary>Call this when the application attaches an entity under a lock. It's current if another context has read under that lock.</summary>
    public void OnAttached(object entity)
    {
        if (!_hasReadWithoutLock || !HeldLock.FromCurrentFlow().Exists(held => held.HasRead))
            return;

        _attachedAfterRead ??= new HashSet<object>(ReferenceEqualityComparer.Instance);
        _attachedAfterRead.Add(entity);
    }

    /// <summary>
    /// Call this when the outermost locked request completes. An entity that was loaded under a previous lease is as stale as one loaded without a lock.
    /// </summary>
    public void OnOutermostRequestCompleted() => _hasReadWithoutLock = true;

    /// <summary>Call this instead of <see cref="OnRequestCompleted"/> for a context that might be in use on another thread.</summary>
    public void MarkOutlived(RunningRequest request) => _outlived = new Outlived(request, HeldLock.FromCurrentFlow());

    /// <summary>Returns the type name of a modified entity that was loaded before the lock, or null if there is none.</summary>
    public string? FindModifiedOldEntity() => _loadedBefore is { Count: > 0 } old
        ? GetEntriesWithoutDetection().Find(entry => entry.State == EntityState.Modified && old.Contains(entry.Entity))?.Metadata.ShortName()
        : null;

    /// <summary>Call this when a request that has used the context completes. Returns whether the request leaves unsaved changes.</summary>
    public bool OnRequestCompleted(List<HeldLock> locks)
    {
        try
        {
            if (TrackedEntities.GetUnsaved(context) is not [_, ..] unsaved)
                return false;

            var entities = TrackedEntities.ToEntitySet(unsaved);
            _unsaved.AddRange(locks.Select(held => (held, entities)));
            return true;
        }
        catch (InvalidOperationException)
        {
            return false; // The changes are invalid. The next save reports that error.
        }
    }

    // If the entity has a concurrency token, EF Core itself rejects a stale save.
    private static bool CanOverwrite(EntityEntry entry) =>
        entry.State != EntityState.Added && !entry.Metadata.GetProperties().Any(property => property.IsConcurrencyToken);

    // Change detection is paused, because it would interfere with the query or save that is running.
    private List<EntityEntry> GetEntriesWithoutDetection()
    {
        using var pause = new DetectionPause(context.ChangeTracker);
        return [.. context.ChangeTracker.Entries()];
    }

    private sealed record Outlived(RunningRequest Request, List<HeldLock> Around);
}
