using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Update;
using RedisLocking.Core.Requests.Transactions;

namespace RedisLocking.EntityFrameworkCore.AutomaticFence;

/// <summary>Tracks each <see cref="AbandonedHandler"/> of a context until it has completed and its changes are saved.</summary>
internal sealed class AbandonedHandlerTracker(DbContext context)
{
    // Immutable, because a handler can complete while another thread uses the context.
    private ImmutableList<AbandonedHandler> _handlers = [];

    // The keys are weak, so that the entry of a message that is never abandoned is removed with that message.
    private ConditionalWeakTable<RunningRequest, List<IUpdateEntry>>? _priorEntries;

    public bool IsEmpty => _handlers.IsEmpty;

    /// <summary>Remembers the entities that the context tracks when a message first uses it, because its handler might be abandoned later.</summary>
    /// <param name="message">The message.</param>
    /// <param name="changedEntity">An entity that the handler has already attached or changed, or null.</param>
    public void CapturePriorEntities(RunningRequest message, object? changedEntity)
    {
        var entries = EntryReader.ReadOrEmpty(() => EntryReader.GetEntries(context));
        if (changedEntity is not null)
            entries.RemoveAll(entry => ReferenceEquals(EntryReader.GetEntity(entry), changedEntity));
        if (entries.Count > 0)
            LazyInitializer.EnsureInitialized(ref _priorEntries, static () => []).AddOrUpdate(message, entries);
    }

    public AbandonedHandler? Find(RunningRequest request) => _handlers.Find(handler => handler.Request == request);

    /// <summary>Starts to track the handler of a request, unless that was already done.</summary>
    public void Add(RunningRequest request)
    {
        if (Find(request) is not null)
            return;

        List<IUpdateEntry>? priorEntries = null;
        _priorEntries?.Remove(request, out priorEntries);
        var handler = new AbandonedHandler(context, request, priorEntries?.Select(EntryReader.GetEntity) ?? []);
        ImmutableInterlocked.Update(ref _handlers, static (current, added) => current.Add(added), handler);
    }

    /// <summary>Stops tracking a handler that has completed, unless it might leave unsaved changes. Returns whether it might.</summary>
    public bool OnCompleted(AbandonedHandler handler)
    {
        var mayHaveChanges = handler.MayHaveChanges();
        if (!mayHaveChanges)
            Remove(handler);
        return mayHaveChanges;
    }

    /// <summary>Returns the locks of the handlers that own one of the unsaved entities, and stops tracking the completed handlers that own none.</summary>
    public List<HeldLock> FindLocks(HashSet<object> unsavedEntities)
    {
        List<HeldLock> locks = [];
        foreach (var handler in _handlers)
        {
            if (unsavedEntities.Any(handler.Owns))
                locks.AddRange(HeldLock.From(handler.Request));
            else if (handler.Request.HasEnded)
                Remove(handler);
        }

        return locks;
    }

    public void Clear()
    {
        _priorEntries = null;
        _handlers.ForEach(Remove);
    }

    private void Remove(AbandonedHandler handler)
    {
        ImmutableInterlocked.Update(ref _handlers, static (current, removed) => current.Remove(removed), handler);
        handler.Dispose();
    }
}
