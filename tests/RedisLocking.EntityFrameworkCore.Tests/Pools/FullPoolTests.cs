using System.Data.Common;
using Microsoft.EntityFrameworkCore.Storage;
using Microsoft.Extensions.Logging;

namespace RedisLocking.EntityFrameworkCore.Tests.Pools;

[Tier.System]
public sealed class FullPoolTests(Databases databases) : PooledShopTest(databases)
{
    private static readonly HandlerStyle[] Styles = Enum.GetValues<HandlerStyle>();

    public static MatrixTheoryData<HandlerStyle, Pool> Cases => new(Styles, [Pool.Driver, Pool.PgBouncer]);

    [Theory]
    [MemberData(nameof(Cases))]
    public async Task Burst_in_a_warm_application_stores_the_same_rows_as_without_the_library(HandlerStyle style, Pool pool)
    {
        var database = await ConnectThroughAsync(pool);
        var plainShop = new SingleThreadedShop(Build(new ServiceCollection().AddDbContext<ShopDb>(database.Configure)));
        Start(database: database);
        var lockedShop = new SingleThreadedShop(Scope);
        await lockedShop.InsertAsync(style, NewId());

        var plainCount = await SendBurstAsync(id => plainShop.InsertAsync(style, id));
        var lockedCount = await SendBurstAsync(id => lockedShop.InsertAsync(style, id));

        plainCount.ShouldBe(BurstSize);
        lockedCount.ShouldBe(plainCount);
    }

    [Fact]
    public async Task Recommended_pool_size_prevents_a_stall_in_the_first_burst_of_mixed_handlers()
    {
        Start(database: await ConnectThroughAsync(Pool.Both));
        var shop = new SingleThreadedShop(Scope);

        var count = await SendBurstAsync(id => shop.InsertAsync(Styles[id % Styles.Length], id));

        count.ShouldBe(BurstSize);
    }

    [Theory]
    [InlineData(Pool.PgBouncer, true)]
    [InlineData(Pool.Driver, false)]
    public async Task Transaction_starts_early_only_for_a_request_that_has_blocked_behind_a_pooler(Pool pool, bool startsEarly)
    {
        Start(database: await ConnectThroughAsync(pool));
        (await BeginsOnServerAsync(new Sell(Id))).ShouldBeFalse();

        (await BeginsOnServerAsync(new Sell(Id))).ShouldBe(startsEarly);
        (await BeginsOnServerAsync(new Rewrite(OtherProductId))).ShouldBeFalse();
    }

    [Fact]
    public async Task Transaction_does_not_start_early_for_a_handler_that_waits_before_its_check()
    {
        Start(database: await ConnectThroughAsync(Pool.PgBouncer));

        for (var request = 0; request < 3; request++)
            (await BeginsOnServerAsync(new Sell(Id), delayMilliseconds: 30)).ShouldBeFalse();
    }

    [Fact]
    public async Task Short_delay_does_not_suspend_the_early_start()
    {
        Start(database: await ConnectThroughAsync(Pool.PgBouncer));
        await BeginsOnServerAsync(new Sell(Id), delayMilliseconds: 0);
        await BeginsOnServerAsync(new Sell(Id), delayMilliseconds: 200);

        (await BeginsOnServerAsync(new Sell(Id))).ShouldBeTrue();
    }

    [Fact]
    public async Task Long_delay_suspends_the_early_start_for_100_requests()
    {
        Start(database: await ConnectThroughAsync(Pool.PgBouncer));
        await BeginsOnServerAsync(new Sell(Id));
        await BeginsOnServerAsync(new Sell(Id), delayMilliseconds: 300);

        for (var request = 0; request < 100; request++)
            (await BeginsOnServerAsync(new Sell(Id))).ShouldBeFalse();
        (await BeginsOnServerAsync(new Sell(Id))).ShouldBeTrue();
    }

    [Fact]
    public async Task Transaction_exposed_before_the_lock_is_still_checked_before_the_handler_behind_a_pooler()
    {
        Start(database: await ConnectThroughAsync(Pool.PgBouncer));
        var shop = new SingleThreadedShop(Scope);
        await shop.InsertAsync(HandlerStyle.DapperInTransactionExposedBeforeLock, NewId());
        await BuyElsewhereAsync(new FakeLease(LockName.Format($"product:{OtherProductId}"), long.MaxValue));

        await Should.ThrowAsync<LockLostException>(() => shop.InsertAsync(HandlerStyle.DapperInTransactionExposedBeforeLock, OtherProductId));
    }

    [Fact]
    public async Task Blocked_check_behind_a_full_pooler_recommends_the_pool_size()
    {
        var database = await ConnectThroughAsync(Pool.PgBouncer, size: 1);
        var impatient = database with { ConnectionString = $"{database.ConnectionString};Command Timeout=5;Cancellation Timeout=-1" };
        var shop = CreateShop(impatient);
        await shop.InsertAsync(HandlerStyle.Save, NewId()); // Npgsql's first connection sends queries while it opens.
        await using var other = database.NewShop();
        await using var transaction = await other.Database.BeginTransactionAsync();
        await other.Products.CountAsync();

        await Should.ThrowAsync<DbException>(() => shop.InsertAsync(HandlerStyle.DapperWithoutTransaction, NewId()));

        Log.CountEvent(LogEventIds.ThreadBlockedByCheck).ShouldBe(1);
        Log.CountEvent(LogEventIds.StatementFailed).ShouldBe(1);
        Log.Count("Maximum Pool Size").ShouldBe(2);
    }

    [Fact]
    public async Task Blocked_check_on_a_direct_connection_is_attributed_to_the_previous_holder_and_is_resolved_by_IdleLimit()
    {
        var impatient = Database with { ConnectionString = $"{Database.ConnectionString};Command Timeout=2" };
        await using (await PauseHolderAsync(OtherProductId, idleLimit: null))
            await Should.ThrowAsync<DbException>(() => CreateShop(impatient).InsertAsync(HandlerStyle.DapperWithoutTransaction, OtherProductId));

        Log.CountEvent(LogEventIds.ThreadBlockedByCheck).ShouldBe(1);
        Log.CountEvent(LogEventIds.StatementFailed).ShouldBe(1);
        Log.Count("previous holder. That holder is still active").ShouldBe(2);

        await using (await PauseHolderAsync(OtherProductId, TimeSpan.FromSeconds(1)))
            await CreateShop(Database).InsertAsync(HandlerStyle.DapperWithoutTransaction, OtherProductId);
    }

    /// <summary>Creates an application that uses the system clock, so that it can measure how long a check has blocked.</summary>
    private SingleThreadedShop CreateShop(TestDatabase database)
    {
        var services = new ServiceCollection().AddSingleton<ILoggerFactory>(Log).AddTestLocking().AddDbContext<ShopDb>(database.Configure).AddFence<ShopDb>();
        return new SingleThreadedShop(Build(services));
    }

    private async Task<ShopDb> PauseHolderAsync(int productId, TimeSpan? idleLimit)
    {
        var db = new ShopDb(Database.Options<ShopDb>().UseFencing(idleLimit).Options);
        await db.Database.BeginTransactionAsync();
        await db.GuardAsync(new FakeLease(LockName.Format($"product:{productId}"), Ttl: LeaseOptions.MaxTtl));
        return db;
    }

    /// <summary>Sends a message that calls <c>GetDbTransaction()</c>, and returns whether PostgreSQL had started the transaction before that call.</summary>
    private async Task<bool> BeginsOnServerAsync(object message, int delayMilliseconds = 0)
    {
        const string FindOpenTransaction = "SELECT 1 FROM pg_stat_activity WHERE datname = current_database() AND state = 'idle in transaction'";
        await using var observer = Database.NewShop();
        object? found = null;
        await RunLockedAsync(HandleAsync, message);
        return found is not null;

        async Task HandleAsync()
        {
            await using var transaction = await Db.Database.BeginTransactionAsync();
            found = await TestDatabase.ExecuteScalarAsync(observer, FindOpenTransaction);
            Time.Advance(TimeSpan.FromMilliseconds(delayMilliseconds));
            _ = transaction.GetDbTransaction();
            await transaction.CommitAsync();
        }
    }
}
