using System.Data.Common;
using System.Globalization;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Storage;
using RedisLocking.TestSupport;

namespace RedisLocking.EntityFrameworkCore.Tests.Support;

public sealed record TestDatabase(Provider Provider, string ConnectionString, bool IsMariaDb = false)
{
    public bool IsMySql => Provider is Provider.MySqlConnector or Provider.MySqlData;

    /// <summary>Gets the statement that begins a transaction. In T-SQL, <c>BEGIN</c> alone opens a block.</summary>
    public string BeginTransactionSql => Provider == Provider.SqlServer ? "BEGIN TRANSACTION" : "BEGIN";

    /// <summary>Gets whether contexts use an execution strategy that retries every failure.</summary>
    public bool Retries { get; init; }

    public void Configure(DbContextOptionsBuilder options)
    {
        options.IgnoreManyProviders();
        _ = Provider switch
        {
            Provider.PostgreSql => options.UseNpgsql(ConnectionString, npgsql => ConfigureRetries(npgsql.ExecutionStrategy)),
#if EFCORE10
            Provider.MySqlConnector => options.UseMySql(
                ConnectionString, ServerVersion.Parse(IsMariaDb ? "10.6.0-mariadb" : "8.4.0"), mySql => ConfigureRetries(mySql.ExecutionStrategy)),
            Provider.MySqlData => options.UseMySQL(ConnectionString, mySql => ConfigureRetries(mySql.ExecutionStrategy)),
#else
            Provider.MySqlConnector or Provider.MySqlData => throw new NotSupportedException("MySQL needs EF Core 10. Run 'tests/run.sh efcore10'."),
#endif
            Provider.SqlServer => options.UseSqlServer(ConnectionString, sqlServer => ConfigureRetries(sqlServer.ExecutionStrategy)),
            _ => options.UseSqlite(ConnectionString, sqlite => ConfigureRetries(sqlite.ExecutionStrategy)),
        };
    }

    public DbContextOptionsBuilder<TContext> Options<TContext>()
        where TContext : DbContext
    {
        var options = new DbContextOptionsBuilder<TContext>();
        Configure(options);
        return options;
    }

    /// <summary>Creates a context with <c>new</c>, without any fencing configuration.</summary>
    public ShopDb NewShop() => new(Options<ShopDb>().Options);

    /// <summary>Creates a context with <c>new</c> that has only <c>UseFencing</c>.</summary>
    public ShopDb NewFencedShop() => new(Options<ShopDb>().UseFencing().Options);

    /// <summary>Commits work in a guarded transaction of another process, which doesn't see the leases of the caller.</summary>
    public Task CommitElsewhereAsync(ILockLease lease, Func<ShopDb, Task>? work = null) => SeparateAsyncFlow.RunAsync(async () =>
    {
        await using var db = NewFencedShop();
        await using var transaction = await db.Database.BeginTransactionAsync();
        await db.GuardAsync(lease);
        if (work is not null)
            await work(db);
        await transaction.CommitAsync();
        return lease;
    });

    /// <summary>Terminates the connection of a context from outside, as a database restart would. On SQLite, the connection is only closed.</summary>
    public async Task BreakConnectionAsync(DbContext context)
    {
        if (Provider == Provider.Sqlite)
        {
            await context.Database.GetDbConnection().CloseAsync();
            return;
        }

        await using var other = NewShop();
        if (Provider == Provider.SqlServer)
        {
            var session = await ExecuteScalarAsync(context, "SELECT @@SPID");
            await ExecuteScalarAsync(other, ProvidedSqlServer.GetKillSessionSql((short)session!));
            return;
        }

        var sessionId = await ExecuteUnseenAsync(context, IsMySql ? "SELECT CONNECTION_ID()" : "SELECT pg_backend_pid()");

        // The second argument makes PostgreSQL wait up to 30 seconds for the session to exit.
        await ExecuteScalarAsync(other, IsMySql ? $"KILL {sessionId}" : $"SELECT pg_terminate_backend({sessionId}, 30000)");
    }

    /// <summary>Returns how long the session of a context can be idle in a transaction. This doesn't expose the transaction to the fence.</summary>
    public async Task<int> ReadIdleSecondsAsync(DbContext db)
    {
        var query = IsMySql
            ? "SELECT @@session.wait_timeout"
            : "SELECT setting::int / 1000 FROM pg_settings WHERE name = 'idle_in_transaction_session_timeout'";
        return Convert.ToInt32(await ExecuteUnseenAsync(db, query), CultureInfo.InvariantCulture);
    }

    /// <summary>Runs a statement directly on the connection of a context, as Dapper would, so that EF Core doesn't see it.</summary>
    public static async Task<object?> ExecuteScalarAsync(DbContext db, string sql)
    {
        await db.Database.OpenConnectionAsync();
        try
        {
            await using var command = CreateCommand(db, sql);
            return await command.ExecuteScalarAsync();
        }
        finally
        {
            await db.Database.CloseConnectionAsync();
        }
    }

    public static DbCommand CreateCommand(DbContext db, string sql)
    {
        var command = db.Database.GetDbConnection().CreateCommand();
        command.Transaction = db.Database.CurrentTransaction?.GetDbTransaction();
        command.CommandText = sql;
        return command;
    }

    /// <summary>Runs a statement like <see cref="ExecuteScalarAsync"/>, but without the call to <c>GetDbTransaction()</c> that the fence observes.</summary>
    public static async Task<object?> ExecuteUnseenAsync(DbContext db, string sql)
    {
        var connection = db.GetService<IRelationalConnection>();
        await connection.OpenAsync(CancellationToken.None);
        try
        {
            await using var command = connection.DbConnection.CreateCommand();
            command.Transaction = connection.CurrentTransaction?.GetDbTransaction();
            command.CommandText = sql;
            return await command.ExecuteScalarAsync();
        }
        finally
        {
            await connection.CloseAsync();
        }
    }

    // The providers' option builders have different types, so each passes its own ExecutionStrategy method.
    private void ConfigureRetries<TBuilder>(Func<Func<ExecutionStrategyDependencies, IExecutionStrategy>, TBuilder> setExecutionStrategy)
    {
        if (Retries)
            setExecutionStrategy(dependencies => new AlwaysRetryStrategy(dependencies));
    }

    private sealed class AlwaysRetryStrategy(ExecutionStrategyDependencies dependencies) : ExecutionStrategy(dependencies, maxRetryCount: 3, TimeSpan.Zero)
    {
        protected override bool ShouldRetryOn(Exception exception) => true;
    }
}
