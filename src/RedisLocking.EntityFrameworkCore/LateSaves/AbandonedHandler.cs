using System.Runtime.CompilerServices;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.ChangeTracking;
using RedisLocking.Core.Locks;
using RedisLocking.Core.Requests.Transactions;
using RedisLocking.EntityFrameworkCore.Tokens;

namespace RedisLocking.EntityFrameworkCore.LateSaves;

/// <summary>Represents a handler that shares its context with a sender that has stopped waiting for it.</summary>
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
        _changeTracker.Tracked += OnTracked;
        _changeTracker.DetectingEntityChanges += OnDetectingChanges;
        _changeTracker.DetectedEntityChanges += OnDetectedChanges;

        var changed = ChangedEntities.TryFind(context);
        foreach (var entity in priorEntities.Where(entity => changed?.Contains(entity) is false))
            _entitiesOfSender.TryAdd(entity, null);
        IsFenced = changed is not { Count: 0 };
    }

    public RunningRequest Request { get; }

    /// <summary>
    /// Gets whether the next save is fenced if it writes one of the handler's entities. That's the case if the handler had changes when it was
    /// abandoned, or has used the context since its last save. Any other change might be the sender's, which must not be rejected.
    /// </summary>
    public bool IsFenced { get; private set; }

    /// <summary>Gets whether the sender has used the context for another message.</summary>
    public bool HasLaterMessage { get; private set; }

    public bool IsUnlocked => HeldLock.From(Request).Any(static held => held.IsLost || held.Lease is LockLease { WasReleasedIntact: true });

    public bool IsInCurrentFlow => RunningRequest.FindIncludingEnded(request => request == Request) is not null;

    public void OnUsedContext() => IsFenced = true;

    public void OnNoUnsavedChanges() => IsFenced = false;

    public void OnLaterMessage() => HasLaterMessage = true;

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
        var belongsToHandler = _examinedEntity is { } parent ? Owns(parent) : IsInCurrentFlow;
        if (belongsToHandler)
            _entitiesOfSender.Remove(e.Entry.Entity);
        else
            _entitiesOfSender.TryAdd(e.Entry.Entity, null);
    }
}
