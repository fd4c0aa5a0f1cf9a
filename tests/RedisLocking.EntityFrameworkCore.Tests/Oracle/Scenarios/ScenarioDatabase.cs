using System.Data.Common;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Storage;

namespace RedisLocking.EntityFrameworkCore.Tests.Oracle.Scenarios;

/// <summary>Represents a database, or a schema on PostgreSQL, with a separate fence table. It has a connection that no request uses.</summary>
internal sealed class ScenarioDatabase : IAsyncDisposable
{
    private static readonly string ResetSql =
        $"DELETE FROM lock_fence; DELETE FROM articles WHERE id > {StoreDb.RowCount}; "
        + $"UPDATE articles SET stock = {StoreDb.FullStock} WHERE stock <> {StoreDb.FullStock};";

    private static readonly string InsertOldFencesSql = "INSERT INTO lock_fence (resource, token, lease_id, guarded_at) VALUES "
        + string.Join(", ", LockedRequest.Names.Select(name => $"('{name}', 1, 'old', '2020-01-01')")) + ";";

    private readonly DbConnection _connection;

    private ScenarioDatabase(TestDatabase database, int number)
    {
        Database = database;
        Number = number;
        _connection = Drivers.CreateConnection(database.Provider, database.ConnectionString);
    }

    public TestDatabase Database { get; }

    public int Number { get; }

    /// <summary>Gets the name of the database or schema in SQL.</summary>
    public string Name => Database.Provider == Provider.PostgreSql ? $"place{Number}" : _connection.Database;

    public bool IsSqlite => Database.Provider == Provider.Sqlite;

    /// <summary>Gets a read-only connection string, or null if the driver has no such option.</summary>
    public string? ReadOnlyConnectionString => Database.Provider switch
    {
        Provider.Sqlite => $"{Database.ConnectionString};Mode=ReadOnly",
        Provider.PostgreSql => $"{Database.ConnectionString};Options=-c default_transaction_read_only=on",
        _ => null,
    };

    public SqlFenceDialect Dialect => Database.Provider switch
    {
        Provider.Sqlite => SqlFenceDialect.Sqlite,
        Provider.PostgreSql => SqlFenceDialect.PostgreSql,
        Provider.SqlServer => SqlFenceDialect.SqlServer,
        _ => SqlFenceDialect.MySql,
    };

    public bool HasSqliteWriter => Drivers.HasSqliteWriter(_connection);

    /// <summary>Creates the default database, a tenant's database, and an empty tenant database whose tables the scenario creates.</summary>
    public static async Task<ScenarioDatabase[]> CreateAsync(Databases databases, Provider provider)
    {
        var first = await databases.NewAsync(provider);
        var created = new ScenarioDatabase[3];
        for (var number = 0; number < created.Length; number++)
        {
            TestDatabase database;
            if (provider == Provider.PostgreSql)
                database = first with { ConnectionString = $"{first.ConnectionString};Search Path=place{number}" };
            else
                database = await databases.NewAsync(provider);

            created[number] = new ScenarioDatabase(database, number);
            await created[number].FillAsync();
        }

        return created;
    }

    /// <summary>
    /// Returns the application's connection string. Nothing else runs during its steps, so these timeouts affect only a request that deadlocks itself.
    /// </summary>
    public string GetConnectionString(bool isPoolOfOne) => Database.ConnectionString + Database.Provider switch
    {
        Provider.Sqlite => ";Default Timeout=1",
        Provider.PostgreSql => $";Options=-c lock_timeout=1000{(isPoolOfOne ? ";Maximum Pool Size=1;Timeout=3" : "")}",
        _ => $";Command Timeout=5{(isPoolOfOne ? ";Max Pool Size=1;Connect Timeout=3" : "")}",
    };

    public void Reset(bool withFences) => Execute($"{Database.BeginTransactionSql}; {ResetSql} {(withFences ? InsertOldFencesSql : "")} COMMIT");

    public void DropTables()
    {
        var history = Database.IsMySql ? "__EFMigrationsHistory" : "\"__EFMigrationsHistory\"";
        string[] tables = ["articles", "lock_fence", "idempotent_answers", history, "__EFMigrationsLock"];
        Execute(string.Concat(tables.Select(table => $"DROP TABLE IF EXISTS {table};")));
    }

    /// <summary>Returns the committed stock of each row that the scenario has changed or added, or null if the table doesn't exist.</summary>
    public SortedDictionary<int, int>? ReadChanges()
    {
        using var command = _connection.CreateCommand();
        command.CommandText = $"SELECT id, stock FROM articles WHERE stock <> {StoreDb.FullStock} AND id <> {StoreDb.VisitorRowId}";
        try
        {
            using var reader = command.ExecuteReader();
            SortedDictionary<int, int> rows = [];
            while (reader.Read())
                rows[reader.GetInt32(0)] = reader.GetInt32(1);
            return rows;
        }
        catch (DbException missing) when (Drivers.IsMissingTable(missing))
        {
            return null;
        }
    }

    public ValueTask DisposeAsync() => _connection.DisposeAsync();

    private async Task FillAsync()
    {
        await using var db = new StoreDb(Database.Options<StoreDb>().Options);
        var creator = db.GetService<IRelationalDatabaseCreator>();
        if (!await creator.ExistsAsync())
            await creator.CreateAsync();

        await _connection.OpenAsync();
        Drivers.DisableDiskSync(_connection);
        if (Database.Provider == Provider.PostgreSql)
            Execute($"CREATE SCHEMA {Name}");
        await creator.CreateTablesAsync();
        Execute($"UPDATE articles SET place = {Number}");
    }

    private void Execute(string sql)
    {
        using var command = _connection.CreateCommand();
        command.CommandText = sql;
        command.ExecuteNonQuery();
    }
}
