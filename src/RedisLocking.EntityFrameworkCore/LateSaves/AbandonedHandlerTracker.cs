using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Update;
using RedisLocking.Core.Requests.Transactions;
using RedisLocking.EntityFrameworkCore.Tokens;

namespace RedisLocking.EntityFrameworkCore.LateSaves;

/// <summary>Tracks each <see cref="AbandonedHandler"/> of a context until the first save after it has completed.</summary>
internal sealed class AbandonedHandlerTracker(DbContext context)
{
    // Immutable, because a handler can complete while another thread uses the context.
    private ImmutableList<AbandonedHandler> _handlers = [];

    // The keys are weak, so that an entry never keeps its message alive.
    private ConditionalWeakTable<RunningRequest, List<IUpdateEntry>>? _priorEntries;

    public bool IsEmpty => _handlers.IsEmpty;

    public AbandonedHandler? Find(RunningRequest request) => _handlers.Find(handler => handler.Request == request);

    /// <summary>Remembers the entities that the context tracks when a message first uses it, because its handler might be abandoned later.</summary>
    /// <param name="message">The message.</param>
    /// <param name="changedEntity">An entity that the handler has already attached or changed, or null.</param>
    public void OnFirstUse(RunningRequest message, object? changedEntity)
    {
        foreach (var handler in _handlers.Where(static handler => !handler.IsInCurrentFlow))
            handler.OnLaterMessage();

        var entries = EntryReader.TryRead(() => EntryReader.GetEntries(context)) ?? [];
        if (changedEntity is not null)
            entries.RemoveAll(entry => ReferenceEquals(EntryReader.GetEntity(entry), changedEntity));
        if (entries.Count > 0)
            LazyInitializer.EnsureInitialized(ref _priorEntries, static () => []).AddOrUpdate(message, entries);
    }

    /// <summary>Forgets the prior entities of a completed request, which its scope can keep alive for a long time.</summary>
    public void OnCompleted(RunningRequest request) => _priorEntries?.Remove(request);

    /// <summary>Starts to track the handler of a request, unless that was already done.</summary>
    public void Add(RunningRequest request)
    {
        if (Find(request) is not null)
            return;

        List<IUpdateEntry>? priorEntries = null;
        _priorEntries?.Remove(request, out priorEntries);
        try
        {
            var handler = new AbandonedHandler(context, request, priorEntries?.Select(EntryReader.GetEntity) ?? []);
            ImmutableInterlocked.Update(ref _handlers, static (current, added) => current.Add(added), handler);
        }
        catch (ObjectDisposedException)
        {
            // The handler is disposing the context on another thread, so nothing can save its changes.
        }
    }

    /// <summary>Reports that the current async flow sends a command, or attaches or changes an entity through EF Core.</summary>
    public void OnUse()
    {
        if (IsEmpty)
            return;

        foreach (var handler in _handlers.Where(static handler => handler is { Request.HasEnded: false, IsInCurrentFlow: true }))
            handler.OnUsedContext();
    }

    /// <summary>Returns the locks that fence a save of these entities. Logs a warning if it writes a handler's entity with neither lock nor fence.</summary>
    public List<HeldLock> BeforeSave(HashSet<object> unsavedEntities, FenceWarnings warnings)
    {
        List<HeldLock> locks = [];
        foreach (var handler in _handlers.Where(handler => unsavedEntities.Any(handler.Owns)))
        {
            if (handler.IsFenced)
                locks.AddRange(HeldLock.From(handler.Request));
            else if (handler is { IsUnlocked: true, HasLaterMessage: false })
                warnings.OnWriteAfterRequest(handler.Request);
        }

        return locks;
    }

    /// <summary>Reports a successful save. Entities remain unsaved if the application accepts their changes only later.</summary>
    public void AfterSave(HashSet<object> unsavedEntities)
    {
        foreach (var handler in _handlers.Where(handler => !unsavedEntities.Any(handler.Owns)))
        {
            handler.OnNoUnsavedChanges();
            if (handler.Request.HasEnded)
                Remove(handler);
        }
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
