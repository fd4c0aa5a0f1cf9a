using System.Diagnostics.CodeAnalysis;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.EntityFrameworkCore.Metadata.Builders;
using Microsoft.EntityFrameworkCore.Metadata.Internal;
using Microsoft.EntityFrameworkCore.Storage.ValueConversion;
using RedisLocking;
using RedisLocking.EntityFrameworkCore.Tables;

namespace Microsoft.EntityFrameworkCore;

/// <summary>Provides an extension method that adds the fencing tables to a model.</summary>
public static class LockingTablesModelBuilderExtensions
{
    /// <summary>
    /// Adds the fence table and the table for stored responses to the model, so that migrations and <c>EnsureCreated</c> create them. They are the same
    /// tables that <see cref="SqlFence"/> and <see cref="SqlAnswerStore"/> use, and naming conventions don't affect them. <c>AddFence</c> adds them
    /// automatically, so call this method only to change their names, or if the context is also migrated without the host. It has no effect on a
    /// non-relational model, such as with the InMemory provider.
    /// </summary>
    /// <param name="modelBuilder">The builder that is passed to <c>OnModelCreating</c>.</param>
    /// <param name="schema">The schema of both tables, or null to use the model's default schema.</param>
    /// <param name="fenceTable">The name of the fence table. Applications that use different lock stores or key prefixes need different tables.</param>
    /// <param name="answersTable">The name of the table for stored responses.</param>
    /// <param name="excludeFromMigrations">True if a script or another context creates the tables.</param>
    /// <exception cref="InvalidOperationException">Fencing does not support the relational provider of the context.</exception>
    public static ModelBuilder AddLockingTables(
        this ModelBuilder modelBuilder,
        string? schema = null,
        string fenceTable = SqlFence.DefaultTable,
        string answersTable = SqlAnswerStore.DefaultTable,
        bool excludeFromMigrations = false)
    {
        ArgumentNullException.ThrowIfNull(modelBuilder);
        ArgumentException.ThrowIfNullOrWhiteSpace(fenceTable);
        ArgumentException.ThrowIfNullOrWhiteSpace(answersTable);

        // Each database provider has its own class of logging definitions, so that class identifies the provider.
        var loggingDefinitions = FindLoggingDefinitions(modelBuilder);
        var isNonRelational = loggingDefinitions is not (null or RelationalLoggingDefinitions);
        if (isNonRelational)
            return modelBuilder;

        var providerAssembly = loggingDefinitions?.GetType().Assembly.GetName().Name;
        var types = DatabaseProvider.Get(providerAssembly).Types;
        var textType = types.HasBinaryNames ? typeof(byte[]) : typeof(string);

        var fence = AddTable(LockingTables.FenceEntity, fenceTable, "resource");
        AddColumn(fence, textType, "lease_id", types.LeaseId).UseCollation(types.LeaseIdCollation);
        var guardedAt = AddColumn(fence, typeof(DateTime), "guarded_at", types.Time);
        if (types.GuardedAtDefault is { } now)
            guardedAt.HasDefaultValueSql(now);

        var responses = AddTable(LockingTables.ResponseEntity, answersTable, "name");
        AddColumn(responses, typeof(byte[]), "request", types.Request);
        AddColumn(responses, typeof(byte[]), "answer", types.Response).IsRequired(false);
        AddColumn(responses, typeof(DateTime), "ends_at", types.Time);
        return modelBuilder;

        EntityTypeBuilder AddTable(string entity, string table, string key)
        {
            // A change-tracking proxy can't derive from a dictionary. With proxies, the entity type is a class without members, and the columns are shadow
            // properties.
            var hasProxies = modelBuilder.Model.FindAnnotation("ModelValidator.FullChangeTrackingNotificationsRequired") is not null;
            var builder = modelBuilder.SharedTypeEntity(entity, hasProxies ? typeof(object) : typeof(Dictionary<string, object>));
            if (!hasProxies)
                builder.HasChangeTrackingStrategy(ChangeTrackingStrategy.Snapshot);
            builder.ToTable(table, schema, mapping => mapping.ExcludeFromMigrations(excludeFromMigrations));
            AddColumn(builder, textType, key, types.Key).UseCollation(types.KeyCollation).ValueGeneratedNever();
            AddColumn(builder, typeof(long), "token", types.Token);
            var primaryKeyName = types.PrimaryKeySuffix is { } suffix ? table + suffix : $"PK_{table}";
            builder.HasKey(key).HasName(primaryKeyName);
            return builder;
        }
    }

    private static PropertyBuilder AddColumn(EntityTypeBuilder table, Type type, string name, string columnType)
    {
        var column = table.Metadata.IsPropertyBag ? table.IndexerProperty(type, name) : table.Property(type, name);
        column.HasColumnName(name).HasColumnType(columnType).IsRequired();

        // Remove any conversion that the application has configured for all properties of this type, because it wouldn't match the column type.
        column.Metadata.SetValueConverter((ValueConverter?)null);
        column.Metadata.SetProviderClrType(null);
        return column.HasColumnOrder(table.Metadata.GetProperties().Count() - 1);
    }

    [SuppressMessage("Usage", "EF1001", Justification = "No public member of a ModelBuilder exposes its provider.")]
    private static LoggingDefinitions? FindLoggingDefinitions(ModelBuilder modelBuilder) =>
        ((Model)modelBuilder.Model).ScopedModelDependencies?.Logger.Definitions;
}
