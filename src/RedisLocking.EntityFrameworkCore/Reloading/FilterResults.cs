using System.Runtime.CompilerServices;
using Microsoft.EntityFrameworkCore.ChangeTracking;
using Microsoft.EntityFrameworkCore.Metadata;

namespace RedisLocking.EntityFrameworkCore.Reloading;

/// <summary>
/// Remembers whether each entity last passed the query filters. This distinguishes a row that another transaction has hidden from a row that the application
/// has loaded with <c>IgnoreQueryFilters</c> or has hidden itself.
/// </summary>
internal sealed class FilterResults(IModel model)
{
    private readonly Dictionary<IEntityType, string[]> _filterTablesByType = FilterTables.Find(model);
    private readonly Dictionary<IEntityType, int> _writeCountsByType = [];
    private ConditionalWeakTable<object, Result>? _results;

    /// <summary>
    /// Counts a write for each entity type whose filters read a table that the SQL mentions. The text is searched because raw SQL and bulk updates don't
    /// identify their tables in any other way.
    /// </summary>
    public void RecordWrite(string sql)
    {
        foreach (var (type, tables) in _filterTablesByType)
        {
            if (Array.Exists(tables, table => sql.Contains(table, StringComparison.OrdinalIgnoreCase)))
                _writeCountsByType[type] = _writeCountsByType.GetValueOrDefault(type) + 1;
        }
    }

    public void RecordResult(EntityEntry entry, bool passes)
    {
        // A passing result is needed only if the filters read other rows. Otherwise, a reload recognizes a newly hidden row by its changed values.
        if (!passes || _filterTablesByType.ContainsKey(entry.Metadata.GetRootType()))
        {
            _results ??= [];
            _results.AddOrUpdate(entry.Entity, new(passes, GetWriteCount(entry)));
        }
        else
        {
            Forget(entry);
        }
    }

    public void Forget(EntityEntry entry) => _results?.Remove(entry.Entity);

    /// <summary>Forgets that a modified entity has passed the filters, because the application's change might hide its row.</summary>
    public void OnModified(EntityEntry entry)
    {
        if (!WasHidden(entry))
            Forget(entry);
    }

    public bool WasHidden(EntityEntry entry) => FindResult(entry) is { Passes: false };

    /// <summary>
    /// Returns whether the entity passed the filters when they were last evaluated, and this context has since written neither the entity nor a table that
    /// the filters read. The result can be true only for an entity type whose filters read other rows.
    /// </summary>
    public bool ShouldStillPass(EntityEntry entry) => FindResult(entry) is { Passes: true } result && result.WriteCount == GetWriteCount(entry);

    private Result? FindResult(EntityEntry entry) => _results is not null && _results.TryGetValue(entry.Entity, out var result) ? result : null;

    private int GetWriteCount(EntityEntry entry) => _writeCountsByType.GetValueOrDefault(entry.Metadata.GetRootType());

    private sealed record Result(bool Passes, int WriteCount);
}
