using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.ChangeTracking;
using RedisLocking.EntityFrameworkCore.Tracking;

namespace RedisLocking.EntityFrameworkCore.Guards;

/// <summary>
/// The saves of a transaction, and what a rollback to a savepoint does to them. A guard saves changes without a call of the application.
/// If those are older than the savepoint, the application still expects them after the rollback, but EF takes them for saved.
/// </summary>
internal sealed class TransactionSaves(DbContext context)
{
    private readonly Dictionary<string, Savepoint> _savepoints = new(StringComparer.OrdinalIgnoreCase);

    // An interceptor can save inside a save. EF reports no end of a cancelled save, so that one stays below the later ones.
    private readonly Stack<SavedMembers> _running = [];

    public SavedMembers Saved { get; private set; } = new();

    /// <summary>Whether a save has failed or a savepoint was rolled back, so that the change tracker may show what the database lacks.</summary>
    public bool HasUndoneWrites { get; set; }

    /// <summary>The entities whose changes the application has given up, because a save failed or it rolled back.</summary>
    public HashSet<object> Abandoned { get; } = new(ReferenceEqualityComparer.Instance);

    public void NoteSavepoint(string name) => _savepoints[name] = new Savepoint(Saved.Copy(), TrackedEntities.Objects(TrackedEntities.Unsaved(context)));

    public void AbandonChanges()
    {
        HasUndoneWrites = true;
        Abandoned.UnionWith(TrackedEntities.Unsaved(context).Select(entry => entry.Entity));
    }

    /// <summary>Call it before a guard saves.</summary>
    public void NoteSaveOfGuard(List<EntityEntry> unsaved)
    {
        foreach (var savepoint in _savepoints.Values)
        {
            if (unsaved.FindAll(entry => savepoint.Unsaved.Contains(entry.Entity)) is [_, ..] older)
                savepoint.OlderChanges = TrackedEntities.Describe(older);
        }
    }

    public void NoteSaving(List<EntityEntry> unsaved)
    {
        Abandoned.Clear();
        _running.Push(SavedMembers.Of(unsaved));
    }

    public void NoteSaveFailed()
    {
        _running.TryPop(out _);
        AbandonChanges();
    }

    public void NoteSaved()
    {
        if (_running.TryPop(out var written))
            Saved.Add(written);
        foreach (var savepoint in _savepoints.Values)
            savepoint.Unsaved.Clear();
    }

    /// <summary>Forgets the saves after a savepoint, and describes the older changes that are lost with them. Returns null if there are none.</summary>
    public string? RollBackTo(string name)
    {
        // A savepoint that is not known is older than the first guard.
        var savepoint = _savepoints.GetValueOrDefault(name);
        Saved = savepoint?.Saved.Copy() ?? new SavedMembers();
        return savepoint?.OlderChanges;
    }

    /// <param name="Saved">What was saved before it.</param>
    /// <param name="Unsaved">The entities that had changes when it was created, until the next save.</param>
    private sealed record Savepoint(SavedMembers Saved, HashSet<object> Unsaved)
    {
        public string? OlderChanges { get; set; }
    }
}
