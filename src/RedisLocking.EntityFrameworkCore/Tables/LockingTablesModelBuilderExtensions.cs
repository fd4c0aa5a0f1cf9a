using System.Diagnostics.CodeAnalysis;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.EntityFrameworkCore.Metadata.Builders;
using Microsoft.EntityFrameworkCore.Metadata.Internal;
using Microsoft.EntityFrameworkCore.Storage.ValueConversion;
using RedisLocking;
using RedisLocking.EntityFrameworkCore.Tables;

namespace Microsoft.EntityFrameworkCore;

/// <summary>Adds the tables of fencing to a model.</summary>
public static class LockingTablesModelBuilderExtensions
{
    /// <summary>
    /// Adds the fence table and the table of answers, so that migrations and <c>EnsureCreated</c> create them. They are the same tables as
    /// those of <see cref="SqlFence"/> and <see cref="SqlAnswerStore"/>. Naming conventions do not change them. <c>AddFence</c> adds them
    /// by itself, so call it only for other names, or if the context is also migrated without the host. It adds nothing to a model that is
    /// not relational, such as that of the InMemory provider.
    /// </summary>
    /// <param name="modelBuilder">The builder that <c>OnModelCreating</c> gets.</param>
    /// <param name="schema">The schema of both tables. Null uses the default schema of the model.</param>
    /// <param name="fenceTable">The fence table. Applications whose locks are in different stores, or have different key prefixes, need different ones.</param>
    /// <param name="answersTable">The table of answers.</param>
    /// <param name="excludeFromMigrations">True if a script or another context creates the tables.</param>
    /// <exception cref="InvalidOperationException">Fencing does not support the relational provider of the context.</exception>
    public static ModelBuilder AddLockingTables(
        this ModelBuilder modelBuilder, string? schema = null, string fenceTable = SqlFence.DefaultTable, string answersTable = SqlAnswerStore.DefaultTable, bool excludeFromMigrations = false)
    {
        ArgumentNullException.ThrowIfNull(modelBuilder);
        ArgumentException.ThrowIfNullOrWhiteSpace(fenceTable);
        ArgumentException.ThrowIfNullOrWhiteSpace(answersTable);
        var provider = ProviderOf(modelBuilder);
        if (provider is not (null or RelationalLoggingDefinitions))
            return modelBuilder;

        var types = DatabaseProvider.Named(provider?.GetType().Assembly.GetName().Name).Types;
        var text = types.HasBinaryNames ? typeof(byte[]) : typeof(string);

        var fence = Table(LockingTables.FenceEntity, fenceTable, "resource");
        Column(fence, text, "lease_id", types.LeaseId).UseCollation(types.LeaseIdCollation);
        var guardedAt = Column(fence, typeof(DateTime), "guarded_at", types.Time);
        if (types.GuardedAtDefault is { } now)
            guardedAt.HasDefaultValueSql(now);

        var answers = Table(LockingTables.AnswerEntity, answersTable, "name");
        Column(answers, typeof(byte[]), "request", types.Request);
        Column(answers, typeof(byte[]), "answer", types.Answer).IsRequired(false);
        Column(answers, typeof(DateTime), "ends_at", types.Time);
        return modelBuilder;

        EntityTypeBuilder Table(string entity, string table, string key)
        {
            // A change-tracking proxy cannot derive from a dictionary. It can from a class without members, whose columns are shadow properties.
            var hasProxies = modelBuilder.Model.FindAnnotation("ModelValidator.FullChangeTrackingNotificationsRequired") is not null;
            var builder = modelBuilder.SharedTypeEntity(entity, hasProxies ? typeof(object) : typeof(Dictionary<string, object>));
            if (!hasProxies)
                builder.HasChangeTrackingStrategy(ChangeTrackingStrategy.Snapshot);
            builder.ToTable(table, schema, mapping => mapping.ExcludeFromMigrations(excludeFromMigrations));
            Column(builder, text, key, types.Key).UseCollation(types.KeyCollation).ValueGeneratedNever();
            Column(builder, typeof(long), "token", types.Token);
            builder.HasKey(key).HasName(types.PrimaryKeySuffix is { } suffix ? table + suffix : $"PK_{table}");
            return builder;
        }
    }

    private static PropertyBuilder Column(EntityTypeBuilder table, Type type, string name, string columnType)
    {
        var column = table.Metadata.IsPropertyBag ? table.IndexerProperty(type, name) : table.Property(type, name);
        column.HasColumnName(name).HasColumnType(columnType).IsRequired();

        // The application's conversions for all properties of a type would not fit the column.
        column.Metadata.SetValueConverter((ValueConverter?)null);
        column.Metadata.SetProviderClrType(null);
        return column.HasColumnOrder(table.Metadata.GetProperties().Count() - 1);
    }

    [SuppressMessage("Usage", "EF1001", Justification = "No public member of a ModelBuilder tells its provider.")]
    private static LoggingDefinitions? ProviderOf(ModelBuilder modelBuilder) => ((Model)modelBuilder.Model).ScopedModelDependencies?.Logger.Definitions;
}
