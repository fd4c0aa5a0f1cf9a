using System.Data.Common;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.ChangeTracking;
using Microsoft.EntityFrameworkCore.Metadata;

namespace RedisLocking.EntityFrameworkCore.Reloading;

/// <summary>Represents an untracked copy of a row. An untracked object has no shadow values, so they are read separately.</summary>
internal sealed record StoredRow(object Entity, Dictionary<IProperty, object?>? ShadowValues = null)
{
    public bool Has(IProperty property) => !property.IsShadowProperty() || ShadowValues is not null;

    public object? GetValue(IProperty property) => property.IsShadowProperty() ? ShadowValues![property] : property.GetMemberValue(Entity);
}

/// <summary>
/// Reads the current database rows of tracked entities and of owned objects outside of JSON columns. The rows of each type are read together.
/// </summary>
internal sealed class StoredRows(DbContext context)
{
    private readonly Dictionary<(IEntityType Type, RowKey Key), StoredRow> _rows = [];
    private readonly Dictionary<object, bool> _passesFilters = new(ReferenceEqualityComparer.Instance);

    /// <summary>Returns the row of an entry, or null if it no longer exists.</summary>
    public StoredRow? Find(EntityEntry entry) => _rows.GetValueOrDefault((entry.Metadata, RowKey.From(entry)));

    /// <summary>Gets whether an entry's row passes the query filters. Returns false if the filters weren't evaluated.</summary>
    public bool TryGetFilterResult(EntityEntry entry, out bool passes) => _passesFilters.TryGetValue(entry.Entity, out passes);

    /// <summary>Reads the rows, ignoring query filters.</summary>
    public async Task ReadAsync(IEnumerable<EntityEntry> entries, CancellationToken cancellationToken)
    {
        foreach (var ofType in entries.Where(entry => Find(entry) is null).GroupBy(entry => entry.Metadata))
            await ReadAsync(ofType.Key, [.. ofType], ignoresFilters: true, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Reads the rows, and records which of them pass the query filters. Only hidden or deleted rows require a second query.</summary>
    public async Task ReadWithFiltersAsync(List<EntityEntry> entries, CancellationToken cancellationToken)
    {
        var filteredTypes = entries
            .GroupBy(entry => entry.Metadata)
            .Where(ofType => ofType.Key.GetRootType().GetDeclaredQueryFilters().Count > 0);
        foreach (var ofType in filteredTypes)
        {
            try
            {
                await ReadAsync(ofType.Key, [.. ofType], ignoresFilters: false, cancellationToken).ConfigureAwait(false);
            }
            catch (Exception failure) when (!IsDatabaseErrorOrCancellation(failure))
            {
                // A filter can throw if the application only uses IgnoreQueryFilters in this situation, for example because there is no tenant. If the
                // exception has another cause, the unfiltered query below throws it again.
                continue;
            }

            foreach (var entry in ofType)
                _passesFilters[entry.Entity] = Find(entry) is not null;
        }

        await ReadAsync(entries, cancellationToken).ConfigureAwait(false);
    }

    private static bool IsDatabaseErrorOrCancellation(Exception failure) =>
        failure.GetBaseException() is DbException or OperationCanceledException || failure is DbException;

    private async Task ReadAsync(IEntityType type, List<EntityEntry> entries, bool ignoresFilters, CancellationToken cancellationToken)
    {
        var keyProperties = type.FindPrimaryKey()!.Properties;
        var rows = await QueryAsync(type, entries, ignoresFilters, cancellationToken).ConfigureAwait(false);
        var rowKeys = rows.ConvertAll(row => RowKey.From(row, keyProperties));
        foreach (var (row, rowKey) in rows.Zip(rowKeys))
            _rows[(type, rowKey)] = row;
        if (type.IsOwned())
            return;

        var requestedKeys = entries.Select(RowKey.From).ToHashSet();
        if (requestedKeys.IsSupersetOf(rowKeys))
            return;

        // The database has matched a key that differs in .NET, for example in case. Only a query for a single key shows which entry that row belongs to.
        foreach (var entry in entries.FindAll(entry => Find(entry) is null))
        {
            var matches = await QueryAsync(type, [entry], ignoresFilters, cancellationToken).ConfigureAwait(false);
            if (matches is [var row])
                _rows[(type, RowKey.From(entry))] = row;
        }
    }

    // Owned objects are read by the key of their owner, which usually has one column.
    private async Task<List<StoredRow>> QueryAsync(IEntityType type, List<EntityEntry> entries, bool ignoresFilters, CancellationToken cancellationToken)
    {
        var query = new RowQuery(context, type) { IgnoresFilters = ignoresFilters };
        var keyProperties = type.FindOwnership()?.Properties ?? type.FindPrimaryKey()!.Properties;
        var shadows = type.GetProperties().Where(property => property.IsShadowProperty()).ToList();
        var keys = entries.Select(entry => RowKey.From(entry, keyProperties));
        var rows = await query.ReadAsync(keyProperties, keys, shadows.Select(query.CreateNullableAccess), cancellationToken).ConfigureAwait(false);

        // Each row has the entity, followed by its shadow values. The entity is null for a missing owned object.
        var storedRows = rows
            .Where(row => row[0] is not null)
            .Select(row => new StoredRow(row[0]!, shadows.Zip(row.Skip(1)).ToDictionary()));
        return [.. storedRows];
    }
}
