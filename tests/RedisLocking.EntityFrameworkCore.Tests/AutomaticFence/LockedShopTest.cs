using System.Transactions;
using Microsoft.Extensions.Logging;
using RedisLocking.Testing;
using RedisLocking.TestSupport;

namespace RedisLocking.EntityFrameworkCore.Tests.AutomaticFence;

/// <summary>The base class for tests of an application that sends locked messages, by default without <c>[Fenced]</c>.</summary>
public abstract class LockedShopTest(Databases databases, Provider provider) : ShopTest(databases, provider)
{
    private static readonly SemaphoreSlim SessionListGate = new(1);

    private readonly LockLeaseAccessor _leaseAccessor = new();

    protected RecordedLog Log { get; } = new(LogLevel.Warning);

    protected ManualTime Time { get; set; } = new(DateTimeOffset.UtcNow);

    /// <summary>Gets the ID of a second product, which has a separate lock and no row until the test inserts one.</summary>
    protected int OtherProductId => -Id;

    protected TestLocks Locks => Scope.GetRequiredService<TestLocks>();

    protected ILockLease HeldLease => _leaseAccessor.Lease!;

    /// <summary>Gets the lease of a newer holder that acquires the lock while this process is paused.</summary>
    /// <remarks>This is derived from <see cref="HeldLease"/>, so read it inside the handler, even if the test uses it after the request.</remarks>
    protected FakeLease NewerLease => new(HeldLease.Name, HeldLease.FencingToken.Value + 1);

    protected static TransactionScope NewTransactionScope() => new(
        TransactionScopeOption.Required, new TransactionOptions { IsolationLevel = IsolationLevel.ReadCommitted }, TransactionScopeAsyncFlowOption.Enabled);

    /// <summary>Builds the application, and sets <see cref="ShopTest.Scope"/> to a new request scope.</summary>
    protected void Start(TestDatabase? database = null, TimeSpan? idleLimit = null)
    {
        var services = new ServiceCollection()
            .AddSingleton<ILoggerFactory>(Log)
            .AddSingleton<TimeProvider>(Time)
            .AddTestLocking()
            .AddDbContextFactory<ShopDb>((database ?? Database).Configure)
            .AddFence<ShopDb>(options => options.IdleLimit = idleLimit);
        Scope = CreateScope(services);
    }

    protected Task RunLockedAsync(Func<Task> handler, object? message = null) =>
        Scope.GetRequiredService<IMessageLocks>().RunAsync(message ?? new Sell(Id), Scope, _ => handler());

    protected ShopDb NewContext() => DisposeAfterTest(Scope.GetRequiredService<IDbContextFactory<ShopDb>>().CreateDbContext());

    protected async Task<bool> IsFreeAsync(ILockProvider? locks = null)
    {
        await using var lease = await (locks ?? Scope.GetRequiredService<ILockProvider>()).Mutex($"product:{Id}").TryAcquireAsync();
        return lease is not null;
    }

    /// <summary>Waits until a session waits for a row lock in this test's PostgreSQL or MySQL database.</summary>
    protected Task WaitForBlockedSessionAsync() =>
        Eventually.BecomesTrueAsync(() => SeparateAsyncFlow.RunAsync(IsAnySessionBlockedAsync), "a session waits for a row lock");

    private async Task<bool> IsAnySessionBlockedAsync()
    {
        // InnoDB refreshes its list of transactions only if the list hasn't been read for 100 ms, so parallel tests must take turns.
        const string MySqlQuery =
            """
            DO SLEEP(0.15);
            SELECT 1 FROM information_schema.innodb_trx JOIN information_schema.processlist ON id = trx_mysql_thread_id
            WHERE db = DATABASE() AND trx_state = 'LOCK WAIT'
            """;
        const string PostgreSqlQuery = "SELECT 1 FROM pg_stat_activity WHERE datname = current_database() AND wait_event_type = 'Lock'";
        await using var observer = Database.NewShop();
        await SessionListGate.WaitAsync();
        try
        {
            return await TestDatabase.ExecuteScalarAsync(observer, Database.IsMySql ? MySqlQuery : PostgreSqlQuery) is not null;
        }
        finally
        {
            SessionListGate.Release();
        }
    }

    [Locked("product:{Id}")]
    protected sealed record Sell(int Id);

    [Locked("product:{Id}", Mode = LockMode.Read)]
    protected sealed record Inspect(int Id);

    [Locked("product:{Id}", Mode = LockMode.Write)]
    protected sealed record Rewrite(int Id);

    [Locked("mail:{Id}", Permits = 2, MinHoldMilliseconds = 600_000)]
    protected sealed record Mail(int Id);

    [Locked("product:{Id}"), Fenced<ShopDb>]
    protected sealed record FencedSell(int Id);
}
