using RedisLocking.ExactlyOnce.Shop;
using RedisLocking.TestSupport;

namespace RedisLocking.ExactlyOnce.Tests.Sites;

public sealed class PostgreSqlSite() : Site(Database.PostgreSql)
{
    protected override async Task<string> StartDatabaseAsync()
    {
        var server = await PostgresServer.StartAsync();
        DisposeAfterTests(server);
        return $"{server.ConnectionString};Database=shop";
    }
}

public sealed class MySqlSite() : Site(Database.MySql)
{
    protected override async Task<string> StartDatabaseAsync()
    {
        var server = await MySqlServer.StartAsync();
        DisposeAfterTests(server);
        return $"{server.ConnectionString};Database=shop";
    }
}

public sealed class MongoSite() : Site(Database.MongoDB)
{
    protected override async Task<string> StartDatabaseAsync()
    {
        var server = await MongoServer.StartReplicaSetAsync();
        DisposeAfterTests(server);
        return server.ConnectionString;
    }
}

public sealed class SqliteSite() : Site(Database.Sqlite)
{
    // SQLite has no server that could terminate the transaction. The file stays locked until the process resumes or exits.
    internal override bool IsBlockedByStop(StopPoint point) => point is StopPoint.AfterRead or StopPoint.BeforeCommit;

    protected override Task<string> StartDatabaseAsync()
    {
        var folder = DisposeAfterTests(new TemporaryFolder());
        return Task.FromResult($"Data Source={Path.Combine(folder.FullName, "shop.db")}");
    }

    private sealed class TemporaryFolder : IAsyncDisposable
    {
        public string FullName { get; } = Directory.CreateTempSubdirectory("redis-locking-sqlite-").FullName;

        public ValueTask DisposeAsync()
        {
            Directory.Delete(FullName, recursive: true);
            return ValueTask.CompletedTask;
        }
    }
}
