using Microsoft.Data.Sqlite;
using Microsoft.EntityFrameworkCore.TestUtilities;
using RedisLocking.EfCoreSuites.Locks;

namespace RedisLocking.EfCoreSuites.Stores;

/// <summary>Represents one SQLite database file.</summary>
internal sealed class SqliteStore(string name, SqliteStoreFactory factory, SqliteConnectionStringBuilder settings)
    : RelationalTestStore(name, shared: false, new SqliteConnection(settings.ConnectionString))
{
    private byte[]? _snapshot;

    public override DbContextOptionsBuilder AddProviderOptions(DbContextOptionsBuilder builder)
    {
        if (UseConnectionString)
            builder.UseSqlite(ConnectionString);
        else
            builder.UseSqlite(Connection);
        return factory.Configure(builder);
    }

    // Some tests create their own database, but an application wouldn't do that under a lock.
    public override Task CleanAsync(DbContext context, bool createTables = true) => TestLocks.RunWithoutLockAsync(() =>
    {
        ReplaceFile([]);
        return createTables ? context.Database.EnsureCreatedAsync() : Task.CompletedTask;
    });

    public void TakeSnapshot() => _snapshot = File.ReadAllBytes(settings.DataSource);

    public void RestoreSnapshot()
    {
        if (_snapshot is not null)
            ReplaceFile(_snapshot);
    }

    /// <summary>Runs a query without EF Core, and returns the values of each row.</summary>
    public List<object[]> ReadRows(string sql)
    {
        using var command = Connection.CreateCommand();
        command.CommandText = sql;
        using var reader = command.ExecuteReader();
        List<object[]> rows = [];
        while (reader.Read())
        {
            var values = new object[reader.FieldCount];
            reader.GetValues(values);
            rows.Add(values);
        }

        return rows;
    }

    protected override Task InitializeAsync(Func<DbContext> createContext, Func<DbContext, Task>? seed, Func<DbContext, Task>? clean) =>
        TestLocks.RunWithoutLockAsync(async () =>
        {
            await using var context = createContext();
            await CleanAsync(context);
            if (seed is not null)
                await seed(context);
        });

    // The file is deleted instead of overwritten, because a failed test might have left a connection that locks it.
    private void ReplaceFile(byte[] content)
    {
        Connection.Close();
        SqliteConnection.ClearPool((SqliteConnection)Connection);
        File.Delete($"{settings.DataSource}-journal");
        File.Delete(settings.DataSource);
        File.WriteAllBytes(settings.DataSource, content);
        Connection.Open();
    }
}
