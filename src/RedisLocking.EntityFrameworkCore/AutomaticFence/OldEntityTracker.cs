using System.Collections.Immutable;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.ChangeTracking;
using Microsoft.EntityFrameworkCore.Diagnostics;
using RedisLocking.Core.Requests.Transactions;
using RedisLocking.EntityFrameworkCore.Reloading;

namespace RedisLocking.EntityFrameworkCore.AutomaticFence;

/// <summary>Logs warning 104 if a context saves an old entity, which is one that was loaded before the lock. It doesn't modify any entity.</summary>
/// <remarks>
/// A job's lease doesn't protect the items that the job locks separately. Each <c>RunWithFenceAsync</c> call therefore starts a new <em>level</em>, which
/// sees only the locks that are added inside the call. Level 0 sees all locks. A late save is a <c>SaveChanges</c> call after the request has completed.
/// </remarks>
internal sealed class OldEntityTracker(DbContext context)
{
    // Immutable, because a request can start or complete while another thread uses the context.
    private ImmutableList<OldEntitySet> _levels = [];
    private ImmutableList<OldEntityChanges> _lateChanges = [];
    private bool _hasRead;
    private bool _hasCheckedSave;

    public void Clear()
    {
        _levels = [];
        _lateChanges = [];
        _hasRead = false;
    }

    /// <summary>Tracks which entities are old. Call this before each command.</summary>
    public void OnCommand(CommandSource source)
    {
        var isQuery = source is CommandSource.LinqQuery or CommandSource.FromSqlQuery;
        var request = RunningRequest.Innermost;
        var levels = GetOrAddLevels(request);
        for (var level = 0; level < levels.Count; level++)
            levels[level].OnCommand(request is null ? Array.Empty<HeldLock>() : GetLocks(request, level), isQuery);
        _hasRead |= isQuery;

        if (source == CommandSource.SaveChanges && !_lateChanges.IsEmpty)
            WarnOfLateChanges();
    }

    /// <summary>
    /// Called when the application attaches an entity. If any context has already read under a current lock, the entity might come from that read, so it
    /// isn't treated as old.
    /// </summary>
    public void OnAttached(object entity)
    {
        var request = RunningRequest.Innermost;
        var levels = GetOrAddLevels(request);
        for (var level = 0; level < levels.Count; level++)
            levels[level].OnAttached(entity, GetLocks(request, level));
    }

    /// <summary>Watches whether a new request changes old entities, and leaves them for a late save.</summary>
    public void Watch(RunningRequest request)
    {
        // An enclosing request of the same level that has an exclusive lock is already being watched.
        var isNested = GetLocks(request.Enclosing, GetLevel(request)).Count > 0;
        if (!isNested && GetFilter(request) is { } isOld)
            OldEntityChanges.Watch(context, request, isOld, AddLateChanges);
    }

    /// <summary>Reports the entities that a call has changed and left for a late save. Unlike <see cref="Watch"/>, this needs no service scope.</summary>
    public void OnChangesLeft(RunningLease call, HashSet<object> entities)
    {
        if (GetFilter(call) is not { } isOld)
            return;

        var old = EntryReader.ReadOrEmpty(() => entities.Where(isOld));
        if (old.Count > 0)
            AddLateChanges(new OldEntityChanges(call, new HashSet<object>(old, ReferenceEqualityComparer.Instance)));
    }

    /// <summary>Treats the tracked entities as old for the next lock, as soon as the work of the level's outermost request is committed.</summary>
    public void OnRequestCompleted(RunningRequest request, Func<bool> isUncommitted)
    {
        var isOutermostOfLevel = request.Enclosing is null or RunningLease;
        if (isOutermostOfLevel)
            GetOrAddLevels(request)[GetLevel(request)].OnRequestCompleted([.. HeldLock.From(request)], isUncommitted);
    }

    /// <inheritdoc cref="LockedEntityTracker.ResetSaveChecks"/>
    public void ResetSaveCheck() => _hasCheckedSave = false;

    /// <summary>Logs a warning if the save that is running under a lock writes an old entity. Only the first call for each save checks that.</summary>
    public void WarnOfSave()
    {
        if (_hasCheckedSave)
            return;

        _hasCheckedSave = true;
        if (RunningRequest.Innermost is { } request && GetFilter(request) is { } isOld)
            WarnOfOverwrite(request, FindOverwritingEntries(), isOld);
    }

    private static int GetLevel(RunningRequest request)
    {
        var level = 0;
        for (var enclosing = request.Enclosing; enclosing is not null; enclosing = enclosing.Enclosing)
        {
            if (enclosing is RunningLease)
                level++;
        }

        return level;
    }

    /// <summary>Returns the locks of a request and its enclosing requests, except for the locks that were already held outside of the level.</summary>
    private static List<HeldLock> GetLocks(RunningRequest? innermost, int level)
    {
        List<HeldLock> locks = [];
        for (var request = innermost; request is not null; request = request.Enclosing)
        {
            if (GetLevel(request) >= level)
                locks.AddRange(HeldLock.From(request));
            else
                locks.RemoveAll(HeldLock.From(request).Contains);
        }

        return locks;
    }

    private static void WarnOfOverwrite(RunningRequest request, List<EntityEntry> entries, Func<object, bool> isOld)
    {
        if (entries.Find(entry => isOld(entry.Entity)) is { } old)
            FenceWarnings.OnSaveOfOldEntity(request, old.Metadata.ShortName());
    }

    /// <summary>Returns all levels, including the request's. They're created on demand, so that a context that's used without a lock has none.</summary>
    private ImmutableList<OldEntitySet> GetOrAddLevels(RunningRequest? request)
    {
        var requiredCount = request is null ? 0 : GetLevel(request) + 1;
        var levels = _levels;
        while (levels.Count < requiredCount)
        {
            Interlocked.CompareExchange(ref _levels, levels.Add(new OldEntitySet(context, _hasRead)), levels);
            levels = _levels;
        }

        return levels;
    }

    /// <summary>Returns a test for whether an entity is old at any level of the request, or null if no entity is.</summary>
    private Func<object, bool>? GetFilter(RunningRequest request)
    {
        var filters = GetOrAddLevels(request).Select((set, level) => set.GetFilter(GetLocks(request, level))).OfType<Func<object, bool>>().ToList();
        return filters.Count == 0 ? null : entity => filters.Exists(isOld => isOld(entity));
    }

    private void AddLateChanges(OldEntityChanges changes) =>
        ImmutableInterlocked.Update(ref _lateChanges, static (current, added) => current.Add(added), changes);

    private void WarnOfLateChanges()
    {
        var lateChanges = Interlocked.Exchange(ref _lateChanges, []);
        var entries = FindOverwritingEntries();
        foreach (var changes in lateChanges)
            WarnOfOverwrite(changes.Request, entries, changes.Entities.Contains);
    }

    // If the entity has a concurrency token, EF Core itself rejects a stale save.
    private List<EntityEntry> FindOverwritingEntries() => TrackedEntities.GetWithoutDetection(context)
        .FindAll(entry => entry.State == EntityState.Modified && !entry.Metadata.GetProperties().Any(property => property.IsConcurrencyToken));
}
