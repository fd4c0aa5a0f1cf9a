using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.ChangeTracking;
using RedisLocking.EntityFrameworkCore.Reloading;

namespace RedisLocking.EntityFrameworkCore.Guards;

/// <summary>Tracks the saves of a transaction, and how a rollback to a savepoint affects them.</summary>
/// <remarks>
/// A guard can save pending changes on the application's behalf. If those changes were made before a savepoint and saved after it, a rollback to that
/// savepoint loses them: the application still expects them, but EF Core considers them saved.
/// </remarks>
internal sealed class TransactionSaves(DbContext context)
{
    private readonly Dictionary<string, Savepoint> _savepoints = new(StringComparer.OrdinalIgnoreCase);

    // A stack, because an interceptor can save during a save. EF Core raises no event for a canceled save, so its entry remains below the later ones.
    private readonly Stack<SavedMembers> _runningSaves = [];

    /// <summary>Gets the members that the transaction has saved and not rolled back.</summary>
    public SavedMembers Saved { get; private set; } = new();

    /// <summary>
    /// Gets whether a save has failed or a savepoint was rolled back, so that the change tracker might have values that the database doesn't.
    /// </summary>
    public bool HasUndoneWrites { get; private set; }

    /// <summary>Gets the entities whose changes the application has abandoned, because a save failed or a savepoint was rolled back.</summary>
    public HashSet<object> Abandoned { get; } = new(ReferenceEqualityComparer.Instance);

    public void OnHandlerStarting() => HasUndoneWrites = false;

    public void OnSavepointCreated(string name)
    {
        var saved = Saved.Copy();
        var unsaved = TrackedEntities.ToEntitySet(TrackedEntities.GetUnsaved(context));
        _savepoints[name] = new Savepoint(saved, unsaved);
    }

    public void AbandonChanges()
    {
        HasUndoneWrites = true;
        Abandoned.UnionWith(TrackedEntities.GetUnsaved(context).Select(entry => entry.Entity));
    }

    /// <summary>Records for each savepoint which of the changes made before it a guard is about to save, because a rollback would lose them.</summary>
    public void OnGuardSaving(List<EntityEntry> unsaved)
    {
        foreach (var savepoint in _savepoints.Values)
        {
            var preSavepointChanges = unsaved.FindAll(entry => savepoint.Unsaved.Contains(entry.Entity));
            if (preSavepointChanges.Count > 0)
                savepoint.PreSavepointChangesDescription = TrackedEntities.Describe(preSavepointChanges);
        }
    }

    public void OnSaving(List<EntityEntry> unsaved)
    {
        Abandoned.Clear();
        _runningSaves.Push(SavedMembers.From(unsaved));
    }

    public void OnSaveFailed()
    {
        _runningSaves.TryPop(out _);
        AbandonChanges();
    }

    public void OnSaved()
    {
        if (_runningSaves.TryPop(out var written))
            Saved.Add(written);
        foreach (var savepoint in _savepoints.Values)
            savepoint.Unsaved.Clear();
    }

    /// <summary>
    /// Discards the saves after a savepoint. Returns a description of the changes from before the savepoint that are lost with them, or null if there are
    /// none.
    /// </summary>
    public string? RollBackTo(string name)
    {
        // An unknown savepoint was created before the first guard, so the rollback undoes all tracked saves.
        var savepoint = _savepoints.GetValueOrDefault(name);
        Saved = savepoint?.Saved.Copy() ?? new SavedMembers();
        return savepoint?.PreSavepointChangesDescription;
    }

    /// <summary>Represents the state of the saves when a savepoint was created.</summary>
    /// <param name="Saved">The members that were saved before the savepoint.</param>
    /// <param name="Unsaved">The entities that had changes when the savepoint was created. The next save clears this set.</param>
    private sealed record Savepoint(SavedMembers Saved, HashSet<object> Unsaved)
    {
        /// <summary>Gets or sets a description of the changes from before the savepoint that a guard has saved after it, or null if there are none.</summary>
        public string? PreSavepointChangesDescription { get; set; }
    }
}
