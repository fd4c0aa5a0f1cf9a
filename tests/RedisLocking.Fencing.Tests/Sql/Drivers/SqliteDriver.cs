using System.Data.Common;
using Microsoft.Data.Sqlite;

namespace RedisLocking.Fencing.Tests.Sql;

internal sealed class SqliteDriver : Driver
{
    public override SqlFenceDialect Dialect => SqlFenceDialect.Sqlite;

    public override DbProviderFactory Factory => SqliteFactory.Instance;

    public override string AutoIncrementType => "INTEGER";

    public override async Task<string> CreateAsync(string name)
    {
        var folder = Directory.CreateDirectory(GetFolder(name));
        var connectionString = $"Data Source={folder.FullName}/test.db";
        await ExecuteAsync(connectionString, "PRAGMA journal_mode = WAL");
        return connectionString;
    }

    public override Task RemoveAsync(DbConnection closed, string name)
    {
        SqliteConnection.ClearPool((SqliteConnection)closed);
        Directory.Delete(GetFolder(name), recursive: true);
        return Task.CompletedTask;
    }

    public override string DaysAgo(int days) => $"datetime('now', '-{days} days')";

    public override Task<string> CreateSchemaAsync(DbConnection connection, string name) => Task.FromResult("main");

    public override Task<int> CountWaitingAsync(DbConnection connection) => throw new NotSupportedException("SQLite has no queue of waiting statements.");

    private static string GetFolder(string name) => Path.Combine(Path.GetTempPath(), $"redis-locking-{name}");
}
