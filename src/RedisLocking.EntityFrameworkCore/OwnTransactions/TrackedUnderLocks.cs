using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.ChangeTracking;
using Microsoft.EntityFrameworkCore.Diagnostics;
using RedisLocking.Core.Attributes.Transactions;
using RedisLocking.EntityFrameworkCore.Tracking;

namespace RedisLocking.EntityFrameworkCore.OwnTransactions;

/// <summary>Follows the entities that cross the start or the end of a lock in the change tracker. It changes none of them.</summary>
internal sealed class TrackedUnderLocks(DbContext context)
{
    private readonly List<(HeldLock Lock, HashSet<object> Entities)> _unsaved = [];
    private HashSet<object>? _loadedBefore;
    private HashSet<object>? _attachedAfterRead;
    private bool _hasReadWithoutLock;
    private Outlived? _outlived;

    public bool HasUnsaved => _unsaved.Count > 0;

    /// <summary>The ended locks under which changes were made that are still unsaved. The save that writes them is fenced too.</summary>
    public IEnumerable<HeldLock> OfUnsaved()
    {
        ForgetSaved();
        return [.. _unsaved.Select(left => left.Lock)];
    }

    /// <summary>Call it after a save too, because the next change of the same entity is not one of those locks.</summary>
    public void ForgetSaved()
    {
        if (_unsaved.Count == 0)
            return;

        // An entry would keep its state after ChangeTracker.Clear.
        var unsaved = TrackedEntities.Objects(EntriesAsTheyAre().Where(TrackedEntities.IsUnsaved));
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
    public RunningRequest? NoteCommand(IReadOnlyList<HeldLock> locks, CommandSource source)
    {
        if (locks.Count == 0)
        {
            _loadedBefore = null;
            _hasReadWithoutLock |= source is CommandSource.LinqQuery or CommandSource.FromSqlQuery;
        }
        else if (_hasReadWithoutLock)
        {
            _loadedBefore = TrackedEntities.Objects(EntriesAsTheyAre().Where(CanOverwrite));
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
        if (!_hasReadWithoutLock || !HeldLock.OfFlow().Exists(held => held.HasRead))
            return;

        _attachedAfterRead ??= new HashSet<object>(ReferenceEqualityComparer.Instance);
        _attachedAfterRead.Add(entity);
    }

    /// <summary>What was loaded under an earlier lease is as old as what was loaded without one.</summary>
    public void NoteLastLockEnded() => _hasReadWithoutLock = true;

    /// <summary>Call it in place of <see cref="NoteEnd"/> for a context that another thread may use.</summary>
    public void NoteOutlived(RunningRequest request) => _outlived = new Outlived(request, HeldLock.OfFlow());

    /// <summary>Returns the type name of a modified entity that was loaded before the lock, or null if there is none.</summary>
    public string? FindModifiedOldEntity() => _loadedBefore is { Count: > 0 } old
        ? EntriesAsTheyAre().Find(entry => entry.State == EntityState.Modified && old.Contains(entry.Entity))?.Metadata.ShortName()
        : null;

    /// <summary>Call it when a request ends that has used the context. Returns whether it leaves unsaved changes.</summary>
    public bool NoteEnd(List<HeldLock> locks)
    {
        try
        {
            if (TrackedEntities.Unsaved(context) is not [_, ..] unsaved)
                return false;

            var entities = TrackedEntities.Objects(unsaved);
            _unsaved.AddRange(locks.Select(held => (held, entities)));
            return true;
        }
        catch (InvalidOperationException)
        {
            return false; // The changes are not valid, which the next save reports.
        }
    }

    // With a concurrency token, EF refuses the save itself.
    private static bool CanOverwrite(EntityEntry entry) =>
        entry.State != EntityState.Added && !entry.Metadata.GetProperties().Any(property => property.IsConcurrencyToken);

    // A query or a save is running, which a search for changes would disturb.
    private List<EntityEntry> EntriesAsTheyAre()
    {
        using var pause = new DetectionPause(context.ChangeTracker);
        return [.. context.ChangeTracker.Entries()];
    }

    private sealed record Outlived(RunningRequest Request, List<HeldLock> Around);
}
