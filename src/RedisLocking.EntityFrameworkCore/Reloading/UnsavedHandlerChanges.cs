using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.ChangeTracking;

namespace RedisLocking.EntityFrameworkCore.Reloading;

/// <summary>
/// Tracks the changes that a <c>[Fenced]</c> handler has left unsaved, for example after a failed validation. They are harmless unless the application
/// saves them later, outside of the lock.
/// </summary>
internal sealed class UnsavedHandlerChanges
{
    private HashSet<object>? _entities;
    private string? _discardedChangesDescription;

    /// <summary>Starts tracking the changes that a handler has left.</summary>
    /// <param name="unsaved">The entries with changes when the handler returned.</param>
    /// <param name="areDiscarded">Whether the entities are reloaded after the handler, so that a later save would silently omit the changes.</param>
    public void Add(List<EntityEntry> unsaved, bool areDiscarded)
    {
        if (unsaved.Count == 0)
            return;

        if (areDiscarded)
            _discardedChangesDescription = TrackedEntities.Describe(unsaved);
        else
            _entities = TrackedEntities.ToEntitySet(unsaved);
    }

    /// <summary>Stops tracking an entity whose changes the application has reverted, or that the context has started to track again.</summary>
    public void Remove(object entity) => _entities?.Remove(entity);

    /// <summary>Rejects a save that would write the tracked changes outside of the handler's transaction.</summary>
    /// <exception cref="InvalidOperationException">The save includes such a change, or would have included it.</exception>
    public void ThrowIfSaveIncludesChanges(DbContext context)
    {
        // After a reload, it's unknown whether a save was meant to include the discarded changes. Only the first save is rejected.
        var discarded = Interlocked.Exchange(ref _discardedChangesDescription, null);
        if (discarded is not null)
            throw CreateRejection(context, discarded);
        if (_entities is not { Count: > 0 } entities)
            return;

        var included = TrackedEntities.GetUnsaved(context).FindAll(entry => entities.Contains(entry.Entity));
        if (included.Count > 0)
            throw CreateRejection(context, TrackedEntities.Describe(included));
        _entities = null;
    }

    private static InvalidOperationException CreateRejection(DbContext context, string changes) => new(
        $"Cannot save, because a [Fenced] handler has returned with unsaved changes in {context.GetType().Name}: {changes}. Its transaction was "
        + "committed without them, so this save wouldn't be fenced. Call SaveChangesAsync inside the handler, or ChangeTracker.Clear() to discard them.");
}
