using System.Data.Common;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.ChangeTracking;
using Microsoft.EntityFrameworkCore.Metadata;

namespace RedisLocking.EntityFrameworkCore.Reloading;

/// <summary>
/// Reads the current database rows of tracked entities and of owned objects outside of JSON columns. The rows of each type are read together.
/// </summary>
internal sealed class StoredRows(DbContext context)
{
    private readonly Dictionary<(IEntityType Type, RowKey Key), StoredRow> _rows = [];
    private readonly Dictionary<object, bool> _passesFilters = new(ReferenceEqualityComparer.Instance);

    /// <summary>Gets whether the rows will replace the unsaved changes of their entries.</summary>
    public bool DiscardsChanges { get; init; }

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

    // A deferred value can be large, so it's read only if an entry has loaded it.
    private static List<IProperty> GetSeparateProperties(IEntityType type, List<EntityEntry> entries)
    {
        var shadows = type.GetProperties().Where(static property => property.IsShadowProperty() && !property.IsDeferred());
        var loaded = type.GetDeferredProperties().Where(property => entries.Exists(entry => !entry.Property(property).HasPlaceholder()));
        return [.. shadows, .. loaded];
    }

    private async Task ReadAsync(IEntityType type, List<EntityEntry> entries, bool ignoresFilters, CancellationToken cancellationToken)
    {
        var keyProperties = type.FindPrimaryKey()!.Properties;
        var rows = await QueryAsync(type, entries, ignoresFilters, cancellationToken).ConfigureAwait(false);
        var rowKeys = rows.ConvertAll(row => RowKey.From(row, keyProperties));
        foreach (var (row, rowKey) in rows.Zip(rowKeys))
            _rows[(type, rowKey)] = row;

        var hasUnrequestedKey = !type.IsOwned() && !entries.Select(RowKey.From).ToHashSet().IsSupersetOf(rowKeys);
        if (hasUnrequestedKey)
            await ReadIndividuallyAsync(entries.FindAll(entry => Find(entry) is null), ignoresFilters, cancellationToken).ConfigureAwait(false);

        if (!type.GetDeferredProperties().Any())
            return;

        foreach (var entry in entries)
            Find(entry)?.CompleteDeferredValues(entry, DiscardsChanges);
    }

    // The database has matched a key that differs in .NET, for example in case. Only a query for a single key shows which entry that row belongs to.
    private async Task ReadIndividuallyAsync(List<EntityEntry> entries, bool ignoresFilters, CancellationToken cancellationToken)
    {
        foreach (var entry in entries)
        {
            var matches = await QueryAsync(entry.Metadata, [entry], ignoresFilters, cancellationToken).ConfigureAwait(false);
            if (matches is not [var row])
                continue;

            row.AdoptKey(entry);
            _rows[(entry.Metadata, RowKey.From(entry))] = row;
        }
    }

    // Owned objects are read by the key of their owner, which usually has one column.
    private async Task<List<StoredRow>> QueryAsync(IEntityType type, List<EntityEntry> entries, bool ignoresFilters, CancellationToken cancellationToken)
    {
        var query = new RowQuery(context, type) { IgnoresFilters = ignoresFilters };
        var keyProperties = type.FindOwnership()?.Properties ?? type.FindPrimaryKey()!.Properties;
        var separateProperties = GetSeparateProperties(type, entries);
        var keys = entries.Select(entry => RowKey.From(entry, keyProperties));
        var rows = await query.ReadAsync(keyProperties, keys, separateProperties.Select(query.CreateNullableAccess), cancellationToken).ConfigureAwait(false);

        // Each row has the entity, followed by its separate values. The entity is null for a missing owned object.
        var storedRows = rows
            .Where(row => row[0] is not null)
            .Select(row => new StoredRow(row[0]!, separateProperties.Zip(row.Skip(1)).ToDictionary()));
        return [.. storedRows];
    }
}
