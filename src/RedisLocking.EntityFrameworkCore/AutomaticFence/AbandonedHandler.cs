using System.Runtime.CompilerServices;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.ChangeTracking;
using RedisLocking.Core.Requests.Transactions;

namespace RedisLocking.EntityFrameworkCore.AutomaticFence;

/// <summary>
/// Represents a handler that shares its context with a sender that has stopped waiting for it. A save that writes one of the handler's entities is fenced,
/// regardless of which of them calls it.
/// </summary>
/// <remarks>
/// EF Core doesn't report who changes a property, so an entity belongs to the code that has loaded or attached it. This class lists the sender's entities
/// rather than the handler's, so that an entity that it misses is fenced.
/// </remarks>
internal sealed class AbandonedHandler : IDisposable
{
    private readonly DbContext _context;
    private readonly ChangeTracker _changeTracker;

    // A set that is thread-safe, compares references, and doesn't retain the entities after ChangeTracker.Clear.
    private readonly ConditionalWeakTable<object, object?> _entitiesOfSender = [];

    // The entity whose changes EF Core is detecting, if any.
    private object? _examinedEntity;

    /// <param name="context">The context, which might be in use on another thread.</param>
    /// <param name="request">The handler's request.</param>
    /// <param name="priorEntities">The entities that were tracked before the handler used the context. They're the sender's, unless they have changes.</param>
    public AbandonedHandler(DbContext context, RunningRequest request, IEnumerable<object> priorEntities)
    {
        _context = context;
        _changeTracker = context.ChangeTracker;
        Request = request;

        var changed = ChangedEntities.TryFind(context);
        foreach (var entity in priorEntities.Where(entity => changed?.Contains(entity) is false))
            _entitiesOfSender.TryAdd(entity, null);

        _changeTracker.Tracked += OnTracked;
        _changeTracker.DetectingEntityChanges += OnDetectingChanges;
        _changeTracker.DetectedEntityChanges += OnDetectedChanges;
    }

    public RunningRequest Request { get; }

    public bool Owns(object entity) => !_entitiesOfSender.TryGetValue(entity, out _);

    /// <summary>Returns false only if the handler's entities are known to have no unsaved changes.</summary>
    public bool MayHaveChanges() => ChangedEntities.TryFind(_context) is not { } changed || changed.Any(Owns);

    public void Dispose()
    {
        _changeTracker.Tracked -= OnTracked;
        _changeTracker.DetectingEntityChanges -= OnDetectingChanges;
        _changeTracker.DetectedEntityChanges -= OnDetectedChanges;
    }

    private void OnDetectingChanges(object? sender, DetectEntityChangesEventArgs e) => _examinedEntity = e.Entry.Entity;

    private void OnDetectedChanges(object? sender, DetectedEntityChangesEventArgs e) => _examinedEntity = null;

    private void OnTracked(object? sender, EntityTrackedEventArgs e)
    {
        // An entity that change detection finds in a navigation belongs to the owner of that navigation.
        var belongsToHandler = _examinedEntity is { } parent ? Owns(parent) : RunningRequest.InCurrentFlow().Contains(Request);
        if (belongsToHandler)
            _entitiesOfSender.Remove(e.Entry.Entity);
        else
            _entitiesOfSender.TryAdd(e.Entry.Entity, null);
    }
}
