using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.ChangeTracking;
using Microsoft.EntityFrameworkCore.Diagnostics;
using RedisLocking.Core.Attributes.Transactions;
using RedisLocking.EntityFrameworkCore.Diagnostics;
using RedisLocking.EntityFrameworkCore.Tracking;

namespace RedisLocking.EntityFrameworkCore.OwnTransactions;

/// <summary>Follows the entities that cross the start or the end of a lock in the change tracker. It changes none of them.</summary>
internal sealed class TrackedUnderLocks(DbContext context)
{
    private readonly List<(HeldLock Lock, HashSet<object> Entities)> _unsaved = [];
    private HashSet<object> _loadedBefore = [];
    private bool _hasReadWithoutLock;
    private Outlived? _outlived;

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
        (_loadedBefore, _hasReadWithoutLock, _outlived) = ([], false, null);
    }

    /// <summary>Call it before each command.</summary>
    public void NoteCommand(List<HeldLock> locks, CommandSource source)
    {
        // The saves of a later request are its own, but not those of the code around the one that has ended.
        var isLocked = locks.Count > 0;
        if (_outlived is { } outlived && !locks.TrueForAll(outlived.Around.Contains))
            _outlived = null;
        if (source == CommandSource.SaveChanges)
            Interlocked.Exchange(ref _outlived, null)?.Request.WarnOnce(FencingLog.SavedAfterRequest, context.GetType().Name);

        if (!isLocked)
            (_loadedBefore, _hasReadWithoutLock) = ([], _hasReadWithoutLock || source is CommandSource.LinqQuery or CommandSource.FromSqlQuery);
        else if (_hasReadWithoutLock)
            (_loadedBefore, _hasReadWithoutLock) = (TrackedEntities.Objects(EntriesAsTheyAre().Where(CanOverwrite)), false);
    }

    /// <summary>What was loaded under an earlier lease is as old as what was loaded without one.</summary>
    public void NoteLastLockEnded() => _hasReadWithoutLock = true;

    /// <summary>Call it in place of <see cref="NoteEnd"/> for a context that another thread may use.</summary>
    public void NoteOutlived(RunningRequest request) => _outlived = new Outlived(request, HeldLock.OfFlow());

    /// <summary>Call it before a save writes under a lock.</summary>
    public void WarnOfOldEntities(RunningRequest request)
    {
        if (_loadedBefore.Count > 0 && EntriesAsTheyAre().Find(entry => entry.State == EntityState.Modified && _loadedBefore.Contains(entry.Entity)) is { } old)
            request.WarnOnce(FencingLog.LoadedBeforeLock, old.Metadata.ShortName());
    }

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
