using System.Runtime.CompilerServices;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.ChangeTracking;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.EntityFrameworkCore.Infrastructure;

namespace RedisLocking.EntityFrameworkCore.Tracking;

/// <summary>
/// Where the entities of a context have come from, which a reload must know and EF does not keep. It lasts as long as the context, or
/// as its rental from a pool. Without <see cref="TrackingInterceptor"/> it starts at the first guard, and sees no commands.
/// </summary>
internal sealed class TrackingHistory
{
    private static readonly ConditionalWeakTable<DbContext, TrackingHistory> Histories = [];

    private readonly DbContext _context;
    private readonly DbContextId _rental;

    // The keys are weak, because ChangeTracker.Clear raises no event.
    private readonly ConditionalWeakTable<object, object> _origins = [];
    private Action<Exception>? _onRefusal;
    private bool _canHideChanges;

    private TrackingHistory(DbContext context)
    {
        (_context, _rental) = (context, context.ContextId);
        (Filters, Sources, Lost) = (new(context.Model), new(context), new(Values));
        SeesCommands = context.GetService<IEnumerable<IInterceptor>>().OfType<TrackingInterceptor>().Any();
    }

    public bool SeesCommands { get; }

    public LoadedValues Values { get; } = new();

    public FilterResults Filters { get; }

    public RowSources Sources { get; }

    public LostChanges Lost { get; }

    /// <summary>The commands of <c>FromSql</c> whose rows are being read.</summary>
    public HashSet<Guid> RawQueries { get; } = [];

    /// <summary>The commands with <c>IgnoreQueryFilters</c> whose rows are being read.</summary>
    public HashSet<Guid> UnfilteredQueries { get; } = [];

    // What only a nested guard needs is not kept for a context that never meets a lock.
    private bool IsGuarded => _onRefusal is not null;

    public static TrackingHistory? Find(DbContext? context) =>
        context is not null && Histories.TryGetValue(context, out var history) && history._rental == context.ContextId ? history : null;

    public static TrackingHistory Of(DbContext context)
    {
        if (Find(context) is { } running)
            return running;

        // A pool removes the event handlers of the earlier rental.
        var history = new TrackingHistory(context);
        Histories.AddOrUpdate(context, history);
        history.Start();
        return history;
    }

    /// <summary>Whether the entity has values from the application that EF takes for those of the database.</summary>
    public bool IsAttached(EntityEntry entry) => _origins.TryGetValue(entry.Entity, out var origin) && origin is EntityState.Unchanged;

    /// <summary>Whether the context has inserted the entity after its first guard.</summary>
    public bool WasAdded(EntityEntry entry) => _origins.TryGetValue(entry.Entity, out var origin) && origin is EntityState.Added;

    /// <param name="onRefusal">Fails the transaction when a save is refused.</param>
    public void NoteGuard(Action<Exception> onRefusal) => _onRefusal = onRefusal;

    public void NoteReloaded(EntityEntry entry, bool keepsChanges)
    {
        if (IsAttached(entry))
            _origins.Remove(entry.Entity);
        Values.RememberContents(entry, replaces: !keepsChanges);
        Values.RememberOriginals(entry);
    }

    private void Start()
    {
        var tracker = _context.ChangeTracker;
        tracker.Tracked += (_, args) => OnTracked(args.Entry, args.FromQuery);
        tracker.StateChanged += OnStateChanged;
        _context.SavingChanges += OnSaving;
        _context.SavedChanges += (_, _) => Values.NoteSaved();

        // Before the first command, no entity has come from a query.
        using var pause = new DetectionPause(tracker);
        foreach (var entry in tracker.Entries())
            OnTracked(entry, fromQuery: !SeesCommands);
    }

    private void OnTracked(EntityEntry entry, bool fromQuery)
    {
        if (!fromQuery && (entry.State == EntityState.Unchanged || (entry.State == EntityState.Added && IsGuarded)))
            _origins.AddOrUpdate(entry.Entity, entry.State);
        if (fromQuery && RawQueries.Count > 0)
            Sources.NoteFromSql(entry.Metadata);
        if (fromQuery && SeesCommands && RawQueries.Count + UnfilteredQueries.Count == 0)
            Filters.Note(entry, passes: true);
        else
            Filters.Forget(entry);

        if (IsGuarded)
            Values.RememberOriginals(entry);
        if (LoadedValues.CanHideChanges(entry.Metadata))
        {
            _canHideChanges = true;
            Values.RememberContents(entry, replaces: true);
        }
    }

    private void OnStateChanged(object? sender, EntityStateChangedEventArgs args)
    {
        if (args.NewState == EntityState.Modified)
            Filters.NoteChange(args.Entry);
        else if (args.NewState == EntityState.Unchanged && IsGuarded)
            Values.RememberOriginals(args.Entry);
    }

    private void OnSaving(object? sender, SavingChangesEventArgs args)
    {
        if (!_canHideChanges && Lost.IsEmpty)
            return;

        List<EntityEntry> entries = [.. _context.ChangeTracker.Entries()];
        if (Lost.Take(entries) is [_, ..] reasons)
        {
            var refusal = new InvalidOperationException($"{_context.GetType().Name} cannot save. {string.Join(' ', reasons)}");
            _onRefusal?.Invoke(refusal);
            throw refusal;
        }

        Values.NoteSaving(entries.Where(entry => entry.State is EntityState.Added or EntityState.Modified));
    }
}
