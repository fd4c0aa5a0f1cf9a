using System.Runtime.CompilerServices;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.ChangeTracking;
using Microsoft.EntityFrameworkCore.Diagnostics;

namespace RedisLocking.EntityFrameworkCore.Tracking;

/// <summary>
/// Where the entities of a context have come from, which a reload must know and EF does not keep. It lasts as long as the context, or
/// as its rental from a pool. Without the interceptor of fencing it starts at the first guard, and sees no commands.
/// </summary>
internal sealed class TrackingHistory
{
    private readonly DbContextId _rental;

    // The keys are weak, because ChangeTracker.Clear raises no event.
    private readonly ConditionalWeakTable<object, object> _origins = [];

    // The commands of FromSql, and those with IgnoreQueryFilters, whose rows are being read.
    private readonly HashSet<Guid> _rawQueries = [], _unfilteredQueries = [];
    private bool _canHideChanges;

    public TrackingHistory(DbContext context, bool seesCommands)
    {
        (Context, _rental, SeesCommands) = (context, context.ContextId, seesCommands);
        (Filters, Sources, Lost) = (new(context.Model), new(context), new(Values));
        Start();
    }

    public DbContext Context { get; }

    /// <summary>False once the context has returned to its pool, which removes the event handlers.</summary>
    public bool IsCurrent => _rental == Context.ContextId;

    public bool SeesCommands { get; }

    public LoadedValues Values { get; } = new();

    public FilterResults Filters { get; }

    public RowSources Sources { get; }

    public LostChanges Lost { get; }

    public UnsavedHandlerChanges LeftUnsaved { get; } = new();

    /// <summary>Whether a guard has run. What only a nested guard needs is not kept for a context that never meets a lock.</summary>
    public bool IsGuarded { get; set; }

    /// <summary>Fails the guarded transaction when a save is refused.</summary>
    public Action<Exception>? OnRefusal { get; set; }

    public void NoteCommand(Guid id, CommandSource source, string sql, bool ignoresFilters)
    {
        if (source != CommandSource.LinqQuery)
            Filters.NoteWrite(sql);
        if (source == CommandSource.FromSqlQuery)
            _rawQueries.Add(id);
        else if (source == CommandSource.LinqQuery && ignoresFilters)
            _unfilteredQueries.Add(id);
    }

    public void NoteRead(Guid command)
    {
        _rawQueries.Remove(command);
        _unfilteredQueries.Remove(command);
    }

    /// <summary>Whether the application has attached, updated or removed the entity without loading it. Its shadow properties have no values.</summary>
    public bool WasNeverLoaded(EntityEntry entry) => _origins.TryGetValue(entry.Entity, out var origin) && origin is not EntityState.Added;

    /// <summary>Whether the entity has values from the application that EF takes for those of the database.</summary>
    public bool IsAttached(EntityEntry entry) => _origins.TryGetValue(entry.Entity, out var origin) && origin is EntityState.Unchanged;

    /// <summary>Whether the context has inserted the entity after its first guard.</summary>
    public bool WasAdded(EntityEntry entry) => _origins.TryGetValue(entry.Entity, out var origin) && origin is EntityState.Added;

    public void NoteReloaded(EntityEntry entry, bool keepsChanges)
    {
        if (WasNeverLoaded(entry))
            _origins.Remove(entry.Entity);
        Values.RememberContents(entry, replaces: !keepsChanges);
        Values.RememberOriginals(entry);
    }

    private void Start()
    {
        var tracker = Context.ChangeTracker;
        tracker.Tracked += (_, args) => OnTracked(args.Entry, args.FromQuery);
        tracker.StateChanged += OnStateChanged;
        Context.SavingChanges += OnSaving;
        Context.SavedChanges += (_, _) => Values.NoteSaved();

        // Before the first command, no entity has come from a query.
        using var pause = new DetectionPause(tracker);
        foreach (var entry in tracker.Entries())
            OnTracked(entry, fromQuery: !SeesCommands);
    }

    private void OnTracked(EntityEntry entry, bool fromQuery)
    {
        LeftUnsaved.Remove(entry.Entity);
        if (!fromQuery && (entry.State == EntityState.Unchanged || (entry.State == EntityState.Added && IsGuarded)))
            _origins.AddOrUpdate(entry.Entity, entry.State);
        else if (!fromQuery && IsGuarded)
            _origins.TryAdd(entry.Entity, entry.State);
        if (fromQuery && _rawQueries.Count > 0)
            Sources.NoteFromSql(entry.Metadata);
        if (fromQuery && SeesCommands && _rawQueries.Count + _unfilteredQueries.Count == 0)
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
        if (!TrackedEntities.IsUnsaved(args.Entry))
            LeftUnsaved.Remove(args.Entry.Entity);

        if (args.NewState == EntityState.Modified)
            Filters.NoteChange(args.Entry);
        else if (args.NewState == EntityState.Unchanged && IsGuarded)
            Values.RememberOriginals(args.Entry);
    }

    private void OnSaving(object? sender, SavingChangesEventArgs args)
    {
        LeftUnsaved.ThrowIfSaved(Context);
        if (!_canHideChanges && Lost.IsEmpty)
            return;

        List<EntityEntry> entries = [.. Context.ChangeTracker.Entries()];
        if (Lost.Take(entries) is [_, ..] reasons)
        {
            var refusal = new InvalidOperationException($"{Context.GetType().Name} cannot save. {string.Join(' ', reasons)}");
            OnRefusal?.Invoke(refusal);
            throw refusal;
        }

        Values.NoteSaving(entries.Where(entry => entry.State is EntityState.Added or EntityState.Modified));
    }
}
