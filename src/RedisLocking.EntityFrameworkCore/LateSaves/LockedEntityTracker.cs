using System.Collections.Immutable;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using RedisLocking.Core.Locks;
using RedisLocking.Core.Requests.Transactions;
using RedisLocking.EntityFrameworkCore.Reloading;
using RedisLocking.EntityFrameworkCore.Tokens;

namespace RedisLocking.EntityFrameworkCore.LateSaves;

/// <summary>Tracks the entities that are still unsaved when their request completes, so that a late save is fenced. It doesn't modify them.</summary>
internal sealed class LockedEntityTracker(DbContext context)
{
    // Immutable, because a request can complete while another thread uses the context.
    private ImmutableList<UnsavedChanges> _unsaved = [];
    private CompletedRequest? _watchedRequest;
    private bool _hasCheckedSave;
    private List<HeldLock>? _locksOfAbandonedHandlers;

    // A table with weak keys would let a running call retain the context, because the values refer to it.
    private ImmutableDictionary<RunningRequest, PriorChanges> _priorChanges = ImmutableDictionary<RunningRequest, PriorChanges>.Empty;

    public AbandonedHandlerTracker AbandonedHandlers { get; } = new(context);

    public bool HasUnsaved => !AbandonedHandlers.IsEmpty || _unsaved.Exists(static changes => changes.IsFenced);

    /// <summary>Returns the locks of completed or abandoned requests whose changes are still unsaved. The save that writes them is also fenced.</summary>
    public IEnumerable<HeldLock> GetLocksOfUnsavedChanges(FenceWarnings warnings)
    {
        if (!_hasCheckedSave)
        {
            ForgetSaved();
            _locksOfAbandonedHandlers = AbandonedHandlers.IsEmpty ? null : AbandonedHandlers.BeforeSave(FindUnsavedEntities(), warnings);
        }

        _hasCheckedSave = true;
        return [.. _unsaved.Select(changes => changes.Lock), .. _locksOfAbandonedHandlers ?? []];
    }

    /// <summary>Makes the next command of a save examine the tracked entities again.</summary>
    /// <remarks>They're examined only once for each save, because a save can send a command for each row, as it does on SQLite.</remarks>
    public void ResetSaveChecks() => _hasCheckedSave = false;

    /// <summary>Returns a test for whether a completed request has left an entity unsaved that wasn't loaded under any such request's lock, or null.</summary>
    public Func<object, bool>? GetStaleUnsavedFilter(EntityLeases leases)
    {
        var unsaved = _unsaved.FindAll(static changes => changes.IsFenced);
        if (unsaved.IsEmpty)
            return null;

        var ids = unsaved.Select(changes => EntityLeases.GetId(changes.Lock.Lease)).ToHashSet();
        return entity => !ids.Overlaps(leases.GetIds(entity)) && unsaved.Exists(changes => changes.Includes(entity));
    }

    /// <summary>Removes the locks whose changes were saved, because a later change to the same entity isn't made under those locks.</summary>
    public void OnSaved()
    {
        ForgetSaved();
        if (!AbandonedHandlers.IsEmpty)
            AbandonedHandlers.AfterSave(FindUnsavedEntities());
    }

    public void Clear()
    {
        _unsaved = [];
        _priorChanges = _priorChanges.Clear();
        _watchedRequest = null;
        _locksOfAbandonedHandlers = null;
        AbandonedHandlers.Clear();
    }

    /// <summary>
    /// Remembers the changes that precede a <c>RunWithFenceAsync</c> call, unless that was already done. Call this as early as possible: when the call starts
    /// if it has the context's scope, and otherwise when it first uses the context.
    /// </summary>
    /// <remarks>An endpoint or a message doesn't need this, because it holds its lock until all changes of its scope are saved.</remarks>
    public void CapturePriorChanges(RunningLease call, bool hasWorkStarted, object? changedEntity)
    {
        // The context isn't notified when a call completes without having used it.
        ImmutableInterlocked.Update(ref _priorChanges, static current => current.RemoveRange(current.Keys.Where(static other => other.HasEnded)));
        ImmutableInterlocked.GetOrAdd(ref _priorChanges, call, _ => new PriorChanges(context, changedEntity) { IsUncertain = hasWorkStarted });
    }

    /// <summary>Watches for a late save. Call this before each command.</summary>
    /// <returns>The request that was passed to <see cref="WatchForLateSave"/> if the command is such a save; otherwise, null.</returns>
    public RunningRequest? OnCommand(LockSet locks, CommandSource source)
    {
        // A command under a new lock belongs to a later request, so stop watching the completed one. Keep watching if the command runs only under locks
        // that the enclosing requests already held, or if changes that the completed request might have made remain unsaved.
        var isSave = source == CommandSource.SaveChanges;
        var leavesUncertainChanges = !isSave && _watchedRequest?.UncertainChanges is not null;
        if (_watchedRequest is { } watched && !leavesUncertainChanges && !locks.All(watched.EnclosingLocks.Contains))
            _watchedRequest = null;
        if (!isSave)
            return null;

        ForgetPriorChanges();
        var completed = Interlocked.Exchange(ref _watchedRequest, null);
        return completed is { UncertainChanges.IsFenced: true } ? null : completed?.Request;
    }

    /// <summary>
    /// Attributes the next save to a request that has completed, so that a warning can be logged. Call this instead of <see cref="TrackUnsavedChanges"/>
    /// if the context might be in use on another thread, because its change tracker can't be read safely.
    /// </summary>
    public void WatchForLateSave(RunningRequest request)
    {
        var uncertainChanges = _unsaved.Find(changes => changes.IsUncertain && HeldLock.From(request).Contains(changes.Lock));
        _watchedRequest = new CompletedRequest(request, HeldLock.FromCurrentFlow(), uncertainChanges);
    }

    /// <summary>Associates the unsaved changes with the locks of a request that has completed. Returns whether there are any such changes.</summary>
    public bool TrackUnsavedChanges(RunningRequest request, LockSet locks)
    {
        try
        {
            return TrackUnsaved(request, locks, TrackedEntities.ToEntitySet(TrackedEntities.GetUnsaved(context)));
        }
        catch (InvalidOperationException)
        {
            return false; // The changes are invalid. The next save reports that error.
        }
    }

    /// <summary>Does the same as <see cref="TrackUnsavedChanges"/> for a context that might be in use on another thread.</summary>
    public bool TrackUnsavedChangesWithoutDetection(RunningRequest request, LockSet locks) =>
        TrackUnsaved(request, locks, EntryReader.FindUnsaved(context));

    /// <summary>Does the same as <see cref="TrackUnsavedChangesWithoutDetection"/>, but also finds the changes to navigations.</summary>
    public bool TrackPossibleChanges(RunningRequest request, LockSet locks) =>
        TrackUnsaved(request, locks, ChangedEntities.FindWithRelated(context));

    // Removes the locks whose changes are no longer pending.
    private void ForgetSaved()
    {
        if (_unsaved.Count == 0)
            return;

        var unsaved = FindUnsavedEntities();
        ImmutableInterlocked.Update(ref _unsaved, current => current.RemoveAll(changes => !changes.IsFenced || !changes.IncludesAny(unsaved)));
    }

    // The change tracker is enumerated each time, because a cached entry would retain its state after ChangeTracker.Clear.
    private HashSet<object> FindUnsavedEntities() => TrackedEntities.ToEntitySet(TrackedEntities.GetWithoutDetection(context).Where(TrackedEntities.IsUnsaved));

    // A save writes all changes under the current leases. If it fails, they all remain subject to those leases.
    private void ForgetPriorChanges()
    {
        if (!_priorChanges.IsEmpty)
            ImmutableInterlocked.Update(ref _priorChanges, static current => current.RemoveRange(RunningRequest.InCurrentFlow()));
    }

    private bool TrackUnsaved(RunningRequest request, LockSet locks, HashSet<object>? entities)
    {
        // The prior changes can include one that the call made before it first used the context. After a rejection, that change must not be stored.
        ImmutableInterlocked.TryRemove(ref _priorChanges, request, out var prior);
        if (prior is not null && request.Failure is not LockLostException)
        {
            var untouched = prior.FindUntouched();
            entities?.ExceptWith(untouched);
            if (prior.IsUncertain && untouched.Count > 0)
                AddUnsaved(locks, untouched, isUncertain: true);
        }

        if (entities is { Count: 0 })
            return false;

        AddUnsaved(locks, entities, isUncertain: false);
        return true;
    }

    private void AddUnsaved(LockSet locks, HashSet<object>? entities, bool isUncertain)
    {
        locks.ForEach(static held => held.OnNeededAfterRequest());

        var added = locks.Select(held => new UnsavedChanges(held, entities, isUncertain));
        ImmutableInterlocked.Update(ref _unsaved, current => current.RemoveAll(changes => !changes.IsFenced).AddRange(added));
    }

    /// <summary>Represents the entities that a completed request has left unsaved under one lock.</summary>
    /// <param name="Lock">The lock.</param>
    /// <param name="Entities">The entities, or null if the context was unreadable, so that any entity might have changes.</param>
    /// <param name="IsUncertain">
    /// Whether the changes might precede the request. A holder that has lost its lease must not save them. After a normal release, they're no longer
    /// fenced, because the next use of the lock would otherwise reject the unrelated changes of a healthy job.
    /// </param>
    private sealed record UnsavedChanges(HeldLock Lock, HashSet<object>? Entities, bool IsUncertain)
    {
        public bool IsFenced => !IsUncertain || Lock.Lease is not LockLease { WasReleasedIntact: true };

        public bool Includes(object entity) => Entities?.Contains(entity) ?? true;

        public bool IncludesAny(HashSet<object> others) => Entities?.Overlaps(others) ?? others.Count > 0;
    }

    /// <summary>Represents a request that is watched for a late save, and the locks of the enclosing requests that were still held when it completed.</summary>
    private sealed record CompletedRequest(RunningRequest Request, LockSet EnclosingLocks, UnsavedChanges? UncertainChanges);
}
