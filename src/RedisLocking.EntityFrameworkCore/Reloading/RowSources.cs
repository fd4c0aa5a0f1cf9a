using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Metadata;
using Microsoft.EntityFrameworkCore.Storage;

namespace RedisLocking.EntityFrameworkCore.Reloading;

/// <summary>
/// Determines whether the rows of an entity type can be queried. They can't if the type is only used for the results of raw SQL, and is either unmapped or
/// mapped to a view or table that doesn't exist. This class checks the database catalog instead of trying the query, because a failed query would abort the
/// transaction on PostgreSQL.
/// </summary>
internal sealed class RowSources(DbContext context)
{
    private readonly HashSet<IEntityType> _typesLoadedFromSql = [];
    private readonly HashSet<IEntityType> _typesWithSource = [];

    public void MarkLoadedFromSql(IEntityType type) => _typesLoadedFromSql.Add(type);

    /// <summary>Determines whether the entity type has a table, view, function or query from which its rows can be read.</summary>
    public async ValueTask<bool> ExistsAsync(IEntityType type, CancellationToken cancellationToken)
    {
        if (_typesWithSource.Contains(type))
            return true;

        var exists = await ExistsCoreAsync(type, cancellationToken).ConfigureAwait(false);
        if (exists)
            _typesWithSource.Add(type);
        return exists;
    }

    private async Task<bool> ExistsCoreAsync(IEntityType type, CancellationToken cancellationToken)
    {
        if (type.GetSqlQuery() is not null || type.GetFunctionName() is not null)
            return true;
        if (type.GetViewName() is { } view)
            return await IsInCatalogAsync(view, type.GetViewSchema(), cancellationToken).ConfigureAwait(false);
        if (type.GetTableName() is { } table)
        {
            // Assume that the table exists, unless raw SQL has returned entities of this type.
            if (!_typesLoadedFromSql.Contains(type))
                return true;

            return await IsInCatalogAsync(table, type.GetSchema(), cancellationToken).ConfigureAwait(false);
        }

        // With table-per-concrete-type mapping, an abstract type has no table.
        return type.GetDerivedTypes().Any(derived => (derived.GetTableName() ?? derived.GetViewName()) is not null);
    }

    // Assumes that the table or view exists if the catalog can't be queried for it.
    private async Task<bool> IsInCatalogAsync(string name, string? schema, CancellationToken cancellationToken)
    {
        var quoted = context.GetService<ISqlGenerationHelper>().DelimitIdentifier(name, schema);
        FormattableString? query = context.Database.ProviderName switch
        {
            "Npgsql.EntityFrameworkCore.PostgreSQL" => $"SELECT count(to_regclass({quoted})) AS \"Value\"",
            "Microsoft.EntityFrameworkCore.SqlServer" => $"SELECT COUNT_BIG(OBJECT_ID({quoted})) AS [Value]",
            "Microsoft.EntityFrameworkCore.Sqlite" => $"SELECT count(*) AS \"Value\" FROM pragma_table_info({name})",

            // The remaining providers are for MySQL. They differ in how they interpret a schema, so only a name without one is looked up.
            _ when schema is null =>
                (FormattableString)$"SELECT count(*) AS `Value` FROM information_schema.tables WHERE table_schema = DATABASE() AND table_name = {name}",
            _ => null,
        };
        if (query is null)
            return true;

        var count = await context.Database.SqlQuery<long>(query).SingleAsync(cancellationToken).ConfigureAwait(false);
        return count > 0;
    }
}
