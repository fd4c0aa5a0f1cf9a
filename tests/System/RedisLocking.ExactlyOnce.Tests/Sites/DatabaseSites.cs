using RedisLocking.ExactlyOnce.Shop;
using RedisLocking.TestSupport;

namespace RedisLocking.ExactlyOnce.Tests.Sites;

public class PostgreSqlSite() : Site(Database.PostgreSql)
{
    protected override async Task<string> StartDatabaseAsync()
    {
        var server = await PostgresServer.StartAsync();
        DisposeAfterTests(server);
        return $"{server.ConnectionString};Database=shop";
    }
}

/// <summary>Runs the shop that has separate Application, Infrastructure and Web projects.</summary>
public sealed class LayeredSite : PostgreSqlSite
{
    protected override string AssemblyPath => Path.Combine(AppContext.BaseDirectory, "LayeredShop.Web.dll");

    protected override string[] GetSettings(string redis, string connectionString) =>
        [$"--ConnectionStrings:Redis={redis}", $"--ConnectionStrings:Shop={connectionString}", "--RedisLocking:Ttl=00:00:01"];
}

public class MySqlSite() : Site(Database.MySql)
{
    protected override async Task<string> StartDatabaseAsync()
    {
        var server = await MySqlServer.StartAsync();
        DisposeAfterTests(server);
        return $"{server.ConnectionString};Database=shop";
    }
}

/// <summary>Runs the <see cref="StockWorker"/> on PostgreSQL.</summary>
public sealed class PostgreSqlStockSite : PostgreSqlSite
{
    protected override string[] GetSettings(string redis, string connectionString) => [.. base.GetSettings(redis, connectionString), "--Stock=true"];
}

/// <summary>Runs the <see cref="StockWorker"/> on MariaDB or MySQL.</summary>
public sealed class MySqlStockSite : MySqlSite
{
    protected override string[] GetSettings(string redis, string connectionString) => [.. base.GetSettings(redis, connectionString), "--Stock=true"];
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

    protected override Task<string> StartDatabaseAsync() => Task.FromResult(DisposeAfterTests(new SqliteFolder()).ConnectionString);
}
