using System.Data.Common;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Metadata;
using Microsoft.EntityFrameworkCore.Migrations;
using Microsoft.EntityFrameworkCore.Storage;

namespace RedisLocking.EntityFrameworkCore.Tests.Contracts;

/// <summary>Verifies that <c>AddLockingTables</c> creates the same tables as the SQL scripts.</summary>
public abstract class TableContract(Databases databases, Provider provider)
{
    internal const string SqlServerCatalog =
        """
        SELECT CONCAT(COLUMN_NAME, ' ', DATA_TYPE, ' ', CHARACTER_MAXIMUM_LENGTH, ' ', COLLATION_NAME, ' ', IS_NULLABLE, ' ', COLUMN_DEFAULT)
        FROM INFORMATION_SCHEMA.COLUMNS WHERE TABLE_NAME = '{table}'
        UNION ALL SELECT CONCAT('key ', COLUMN_NAME) FROM INFORMATION_SCHEMA.KEY_COLUMN_USAGE WHERE TABLE_NAME = '{table}'
        """;

    private const string PostgreSqlCatalog =
        """
        SELECT concat_ws(' ', column_name, data_type, collation_name, is_nullable, column_default, is_identity)
        FROM information_schema.columns WHERE table_name = '{table}'
        UNION ALL SELECT replace(indexdef, quote_ident(schemaname) || '.', '') FROM pg_indexes WHERE tablename = '{table}'
        """;

    private const string MySqlCatalog =
        """
        SELECT concat_ws(' ', column_name, column_type, collation_name, is_nullable, column_default, column_key, extra) FROM information_schema.columns
        WHERE table_schema = DATABASE() AND table_name = '{table}'
        UNION ALL SELECT concat_ws(' ', engine, row_format) FROM information_schema.tables WHERE table_schema = DATABASE() AND table_name = '{table}'
        """;

    private const string SqliteCatalog = """SELECT printf('%d %s %s %d %s %d', cid, name, type, "notnull", dflt_value, pk) FROM pragma_table_info('{table}')""";

    private SqlFenceDialect Dialect => provider switch
    {
        Provider.PostgreSql => SqlFenceDialect.PostgreSql,
        Provider.Sqlite => SqlFenceDialect.Sqlite,
        Provider.SqlServer => SqlFenceDialect.SqlServer,
        _ => SqlFenceDialect.MySql,
    };

    [Fact]
    public async Task Migration_creates_the_same_tables_as_the_scripts_regardless_of_conventions()
    {
        var database = await databases.NewAsync(provider);
        await using var migrated = new ConventionalDb(database.Options<ConventionalDb>().UseUpperSnakeCaseNamingConvention().UseFencing().Options);
        await migrated.GetService<IRelationalDatabaseCreator>().CreateAsync();
        var model = migrated.GetService<IDesignTimeModel>().Model;
        var operations = migrated.GetService<IMigrationsModelDiffer>().GetDifferences(source: null, model.GetRelationalModel());
        foreach (var command in migrated.GetService<IMigrationsSqlGenerator>().Generate(operations, model))
            await TestDatabase.ExecuteScalarAsync(migrated, command.CommandText);
        await using var scripted = await CreateWithScriptsAsync();

        (await ReadCatalogAsync(migrated)).ShouldBe(await ReadCatalogAsync(scripted));
        await GuardAsync(migrated);
    }

    [Fact]
    public async Task Tables_can_be_excluded_from_migrations_and_created_by_the_scripts()
    {
        await using var db = await CreateWithScriptsAsync();

        db.Database.GenerateCreateScript().ShouldNotContain("lock_fence");
        await GuardAsync(db);
    }

    [Fact]
    public async Task Missing_fence_table_error_includes_the_remedy()
    {
        await using var db = new ScriptedDb((await databases.NewAsync(provider)).Options<ScriptedDb>().UseFencing().Options);
        await db.Database.EnsureCreatedAsync();

        (await Should.ThrowAsync<InvalidOperationException>(() => GuardAsync(db))).Message.ShouldContain("Add a migration to ScriptedDb");
    }

    private static async Task GuardAsync(DbContext db)
    {
        await using var transaction = await db.Database.BeginTransactionAsync();
        await db.GuardAsync(FakeLease.New());
        await transaction.CommitAsync();
    }

    private async Task<ScriptedDb> CreateWithScriptsAsync()
    {
        var database = await databases.NewAsync(provider);
        var db = new ScriptedDb(database.Options<ScriptedDb>().UseFencing().Options);
        await db.Database.EnsureCreatedAsync();
        await using var source = DbProviderFactories.GetFactory(db.Database.GetDbConnection())!.CreateDataSource(database.ConnectionString);
        await TestDatabase.ExecuteScalarAsync(db, new SqlFence(dialect: Dialect).CreateTableScript);
        await TestDatabase.ExecuteScalarAsync(db, new SqlAnswerStore(source, Dialect).CreateTableScript);
        return db;
    }

    private async Task<List<string>> ReadCatalogAsync(DbContext db)
    {
        var query = provider switch
        {
            Provider.PostgreSql => PostgreSqlCatalog,
            Provider.Sqlite => SqliteCatalog,
            Provider.SqlServer => SqlServerCatalog,
            _ => MySqlCatalog,
        };
        List<string> lines = [];
        foreach (var table in new[] { SqlFence.DefaultTable, SqlAnswerStore.DefaultTable })
        {
            var rows = await db.Database.SqlQueryRaw<string>(query.Replace("{table}", table)).ToListAsync();
            lines.AddRange(rows.Order(StringComparer.Ordinal));
        }

        // The two tables have nine columns in total. This check keeps two empty catalogs from comparing as equal.
        lines.Count.ShouldBeGreaterThanOrEqualTo(9);
        return lines;
    }

    private sealed class ScriptedDb(DbContextOptions<ScriptedDb> options) : DbContext(options)
    {
        protected override void OnModelCreating(ModelBuilder modelBuilder) => modelBuilder.AddLockingTables(excludeFromMigrations: true);
    }

    private sealed class ConventionalDb(DbContextOptions<ConventionalDb> options) : DbContext(options)
    {
        protected override void ConfigureConventions(ModelConfigurationBuilder configurationBuilder)
        {
            configurationBuilder.Properties<string>().HaveMaxLength(10).AreUnicode(false);
            configurationBuilder.Properties<byte[]>().HaveMaxLength(10);
            configurationBuilder.Properties<DateTime>().HaveConversion<long>();
        }

        protected override void OnModelCreating(ModelBuilder modelBuilder)
        {
            modelBuilder.AddLockingTables();

            // MySQL has no schemas.
            if (Database.IsNpgsql() || Database.IsSqlite() || Database.IsSqlServer())
                modelBuilder.HasDefaultSchema("My-Shop");
        }
    }
}

[Tier.System]
public sealed class PostgreSqlTableTests(Databases databases) : TableContract(databases, Provider.PostgreSql);

[Tier.System]
public sealed class MySqlConnectorTableTests(Databases databases) : TableContract(databases, Provider.MySqlConnector);

[Trait("Category", "Databases")]
[Tier.System]
public sealed class MySqlDataTableTests(Databases databases) : TableContract(databases, Provider.MySqlData);

[Tier.Unit]
public sealed class SqliteTableTests(Databases databases) : TableContract(databases, Provider.Sqlite);
