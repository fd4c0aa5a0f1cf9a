using System.Data.Common;
using System.Text;

namespace RedisLocking.EntityFrameworkCore.Tests.Oracle;

/// <summary>Represents a database with the oracle's tables, and a connection to it that no request uses.</summary>
internal sealed class Shop : IAsyncDisposable
{
    private const string ResetSql = """
        DELETE FROM sales; DELETE FROM items; DELETE FROM sellers; DELETE FROM lock_fence;
        INSERT INTO sellers (id, is_blocked) VALUES (1, '0'), (2, '1');
        INSERT INTO items (id, stock, deleted_at, tags, width, seller_id)
        VALUES (1, 100, NULL, 'new', 1, 1), (2, 100, NULL, 'new', 1, 1), (3, 100, '2020-01-01', 'old', 1, 2), (9, 100, NULL, '', 1, 1);
        INSERT INTO sales (item_id, amount) VALUES (1, 1);
        """;

    private const string InsertOldFencesSql = """
        INSERT INTO lock_fence (resource, token, lease_id, guarded_at)
        VALUES ('lock1', 1, 'old', '2020-01-01'), ('lock2', 1, 'old', '2020-01-01'), ('lock3', 1, 'old', '2020-01-01');
        """;

    // The keys of sales are omitted, because a sequence isn't rolled back.
    private const string ReadRowsSql = "SELECT * FROM items ORDER BY id; SELECT item_id, amount FROM sales ORDER BY 1, 2; SELECT * FROM sellers ORDER BY id";

    private readonly DbConnection _connection;
    private readonly DbCommand _resetCommand;
    private readonly DbCommand _resetWithFencesCommand;
    private readonly DbCommand _readRowsCommand;

    private Shop(TestDatabase database)
    {
        Database = database;
        _connection = Drivers.CreateConnection(database.Provider, database.ConnectionString);
        _resetCommand = CreateCommand($"{database.BeginTransactionSql}; {ResetSql} COMMIT");
        _resetWithFencesCommand = CreateCommand($"{database.BeginTransactionSql}; {ResetSql} {InsertOldFencesSql} COMMIT");
        _readRowsCommand = CreateCommand(ReadRowsSql);
    }

    public TestDatabase Database { get; }

    public static async Task<Shop> CreateAsync(Databases databases, Provider provider)
    {
        // Nothing else runs during a request, so a request that waits for a database lock has deadlocked. One second is SQLite's minimum timeout.
        var database = await databases.NewAsync(provider);
        var timeout = provider switch
        {
            Provider.Sqlite => ";Default Timeout=1",
            Provider.PostgreSql => ";Options=-c lock_timeout=1000",
            _ => "",
        };
        var shop = new Shop(database with { ConnectionString = database.ConnectionString + timeout });
        var options = new DbContextOptionsBuilder<OracleDb>();
        Applications.Configure(options, shop.Database, new ShopModel(Mapping.JsonAndConcurrencyToken, HasLockingTables: true), retries: false);
        await using var db = new OracleDb(options.Options);
        await db.Database.EnsureCreatedAsync();

        await shop._connection.OpenAsync();
        Drivers.DisableDiskSync(shop._connection);
        return shop;
    }

    public void Reset(bool withFences) => (withFences ? _resetWithFencesCommand : _resetCommand).ExecuteNonQuery();

    /// <summary>Returns the committed rows as text.</summary>
    public string ReadRows()
    {
        var text = new StringBuilder();
        using var reader = _readRowsCommand.ExecuteReader();
        foreach (var table in (string[])["items", "sales", "sellers"])
        {
            text.Append(table).Append(':');
            var values = new object[reader.FieldCount];
            while (reader.Read())
            {
                reader.GetValues(values);
                text.Append(" (").AppendJoin(", ", values).Append(')');
            }

            if (reader.NextResult())
                text.Append("; ");
        }

        return text.ToString();
    }

    public bool HasSqliteWriter() => Drivers.HasSqliteWriter(_connection);

    public async ValueTask DisposeAsync()
    {
        foreach (var owned in (IAsyncDisposable[])[_resetCommand, _resetWithFencesCommand, _readRowsCommand, _connection])
            await owned.DisposeAsync();
    }

    private DbCommand CreateCommand(string sql)
    {
        var command = _connection.CreateCommand();
        command.CommandText = sql;
        return command;
    }
}
