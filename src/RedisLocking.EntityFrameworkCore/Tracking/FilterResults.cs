using System.Runtime.CompilerServices;
using Microsoft.EntityFrameworkCore.ChangeTracking;
using Microsoft.EntityFrameworkCore.Metadata;

namespace RedisLocking.EntityFrameworkCore.Tracking;

/// <summary>
/// What the query filters last said about each entity. It tells a row that another transaction has hidden from one that the application
/// has loaded with <c>IgnoreQueryFilters</c>, or has hidden itself.
/// </summary>
internal sealed class FilterResults(IModel model)
{
    private readonly Dictionary<IEntityType, string[]> _tables = FilterTables.Of(model);
    private readonly Dictionary<IEntityType, int> _writes = [];
    private readonly ConditionalWeakTable<object, Result> _results = [];

    /// <summary>Raw SQL and bulk updates name their tables only in the text.</summary>
    public void NoteWrite(string sql)
    {
        foreach (var (type, tables) in _tables)
        {
            if (Array.Exists(tables, table => sql.Contains(table, StringComparison.OrdinalIgnoreCase)))
                _writes[type] = _writes.GetValueOrDefault(type) + 1;
        }
    }

    public void Note(EntityEntry entry, bool passes)
    {
        if (!passes || _tables.ContainsKey(entry.Metadata.GetRootType()))
            _results.AddOrUpdate(entry.Entity, new(passes, WritesFor(entry)));
        else
            Forget(entry);
    }

    public void Forget(EntityEntry entry) => _results.Remove(entry.Entity);

    /// <summary>The application may hide the row by its own change.</summary>
    public void NoteChange(EntityEntry entry)
    {
        if (!WasHidden(entry))
            Forget(entry);
    }

    public bool WasHidden(EntityEntry entry) => _results.TryGetValue(entry.Entity, out var result) && !result.Passes;

    /// <summary>Whether the entity has passed filters that read other rows, and the context has since changed neither it nor their tables.</summary>
    public bool ShouldStillPass(EntityEntry entry) => _results.TryGetValue(entry.Entity, out var result) && result.Passes && result.Writes == WritesFor(entry);

    private int WritesFor(EntityEntry entry) => _writes.GetValueOrDefault(entry.Metadata.GetRootType());

    private sealed record Result(bool Passes, int Writes);
}
