using Microsoft.EntityFrameworkCore;
using RedisLocking.Core.Requests.Transactions;
using RedisLocking.EntityFrameworkCore.Guards;
using RedisLocking.EntityFrameworkCore.Tokens;

namespace RedisLocking.EntityFrameworkCore.LateSaves;

/// <summary>Determines what a request leaves uncommitted in a context, so that the work is still checked against the tokens of the request's locks.</summary>
internal sealed class RequestChanges(DbContext context, LockedEntityTracker entities)
{
    /// <summary>Starts to fence the changes of a handler whose sender has stopped waiting for it, whoever saves them.</summary>
    public void OnRequestAbandoned(RunningRequest request)
    {
        var locks = HeldLock.From(request);
        locks.ForEach(static held => held.OnNeededAfterRequest());
        if (locks.Count > 0)
            entities.AbandonedHandlers.Add(request);
    }

    /// <summary>Tracks what a completed request leaves uncommitted in the context. Returns whether it leaves unsaved changes.</summary>
    /// <param name="request">The request that has completed.</param>
    /// <param name="ownership">Whether the context belongs to the request's scope.</param>
    /// <param name="hasTransaction">Whether the application has a transaction or a <c>TransactionScope</c> open.</param>
    public bool OnRequestCompleted(RunningRequest request, ContextOwnership ownership, bool hasTransaction)
    {
        var belongsToScope = ownership == ContextOwnership.Scope;
        var locks = HeldLock.From(request);
        var abandonedHandler = entities.AbandonedHandlers.Find(request);
        entities.AbandonedHandlers.OnCompleted(request);

        // The transaction of an enclosing [Fenced] handler already guards the changes that a nested fenced request leaves.
        var isStillGuarded = request.IsFenced && FencedHandlers.IsRunningInDatabaseOf(context);
        var hasUnsaved = false;
        if (abandonedHandler is not null)
            hasUnsaved = TrackCompletedHandler(abandonedHandler, belongsToScope);
        else if (belongsToScope && locks.Count > 0 && !isStillGuarded)
            hasUnsaved = entities.TrackUnsavedChanges(request, locks);
        else if (request is RunningLease && locks.Count > 0)
            hasUnsaved = entities.TrackUnsavedChangesWithoutDetection(request, locks);
        else if (ownership == ContextOwnership.Possible && locks.Count > 0 && !isStillGuarded)
            hasUnsaved = entities.TrackPossibleChanges(request, locks);

        if (hasUnsaved || hasTransaction)
        {
            locks.ForEach(static held => held.OnNeededAfterRequest());
            return hasUnsaved;
        }

        // A later save is still fenced if the enclosing requests have the same leases.
        var enclosingLocks = RunningRequest.InCurrentFlow().Where(other => other != request).SelectMany(HeldLock.From);
        if (!belongsToScope && abandonedHandler is null && locks.Except(enclosingLocks).Any())
            entities.WatchForLateSave(request);
        return false;
    }

    // Returns whether the lock should wait for a save. If the handler's entities have no changes now, a later change is the sender's.
    private static bool TrackCompletedHandler(AbandonedHandler handler, bool belongsToScope)
    {
        var mayHaveChanges = handler.MayHaveChanges();
        if (!mayHaveChanges)
            handler.OnNoUnsavedChanges();
        return mayHaveChanges && belongsToScope;
    }
}
