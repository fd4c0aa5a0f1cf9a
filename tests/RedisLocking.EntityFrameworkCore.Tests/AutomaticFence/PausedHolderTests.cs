using System.Data.Common;
using Microsoft.EntityFrameworkCore.Storage;
using Microsoft.Extensions.Logging;
using Npgsql;
using RedisLocking.EntityFrameworkCore.Tests.Pools;
using RedisLocking.TestSupport;

namespace RedisLocking.EntityFrameworkCore.Tests.AutomaticFence;

/// <summary>Tests which transactions a waiting holder terminates on PostgreSQL. The fake leases never detect a loss, as in a paused process.</summary>
[Tier.System]
public sealed class PausedHolderTests(Databases databases) : PooledShopTest(databases)
{
    private static readonly TimeSpan Ttl = TimeSpan.FromSeconds(1);

    // The watch polls every second, so a statement that times out after this time has outlasted the TTL and multiple polls.
    private const int WaitSeconds = 4;

    public enum Holder
    {
        /// <summary>Has locked its fence row.</summary>
        Guarded,

        /// <summary>Has locked only its data.</summary>
        HasSaved,

        /// <summary>Has saved after a rollback to a savepoint that preceded its first write.</summary>
        HasSavedAfterSavepoint,

        HasSentRawSql,
    }

    // The next token has a smaller lower half, so that a comparison of the halves in the wrong order would fail.
    private FakeLease Previous => Lease with { Token = (7L << 32) - 1, Ttl = Ttl };

    [Theory]
    [InlineData(Holder.Guarded, false)]
    [InlineData(Holder.HasSaved, false)]
    [InlineData(Holder.HasSavedAfterSavepoint, false)]
    [InlineData(Holder.HasSentRawSql, false)]
    [InlineData(Holder.Guarded, true)]
    [InlineData(Holder.HasSaved, true)]
    public async Task Next_holder_terminates_the_transaction_of_a_paused_holder(Holder holder, bool usesPgBouncer)
    {
        var database = usesPgBouncer ? await ConnectThroughAsync(Pool.PgBouncer) : Database;
        var paused = await PauseAsync(NewHost(database), Previous, holder);

        await BuyUnderAsync(NewHost(database), Previous.Next).WithTestTimeout();

        await Should.ThrowAsync<DbException>(() => paused.CommitAsync());
        await StockShouldBeAsync(99);
        await Eventually.BecomesTrueAsync(() => Log.CountEvent(LogEventIds.PausedHolderTerminated) == 1, "the termination is logged");
    }

    [Fact]
    public async Task Warning_includes_the_contested_lock_if_the_next_holder_also_has_an_outer_lock()
    {
        var outer = FakeLease.New() with { Ttl = Ttl };
        await PauseAsync(NewHost(Database), Previous, Holder.Guarded);

        await outer.RunWithFenceAsync(() => BuyUnderAsync(NewHost(Database), Previous.Next)).WithTestTimeout();

        await Eventually.BecomesTrueAsync(() => Log.CountEvent(LogEventIds.PausedHolderTerminated) == 1, "the termination is logged");
        Log.Lines.Single(line => line.Contains("has terminated", StringComparison.Ordinal)).ShouldContain($"'{Previous.Name}'");
    }

    [Fact]
    public async Task Next_holder_with_a_pool_of_one_connection_terminates_a_paused_holder()
    {
        await PauseAsync(NewHost(Database), Previous, Holder.HasSaved);

        await BuyUnderAsync(NewHost(await ConnectThroughAsync(Pool.Driver, size: 1)), Previous.Next).WithTestTimeout();

        await StockShouldBeAsync(99);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public async Task Holder_does_not_terminate_a_transaction_with_the_same_or_a_newer_token(int difference)
    {
        var current = await PauseAsync(NewHost(Database), Previous with { Token = Previous.Token + difference }, Holder.Guarded);

        await ShouldTimeOutAsync(Database, Previous);

        await ShouldCommitAsync(current);
    }

    [Fact]
    public async Task Holder_does_not_terminate_the_holder_of_another_lock_behind_PgBouncer()
    {
        // The pooler reuses the most recently released server connection, so the other holder gets the session that the previous holder has used.
        var database = await ConnectThroughAsync(Pool.PgBouncer);
        var previous = await PauseAsync(NewHost(database), Previous, Holder.Guarded);
        await previous.RollbackAsync();
        var other = await PauseAsync(NewHost(database), FakeLease.New() with { Ttl = Ttl }, Holder.HasSaved);

        await ShouldTimeOutAsync(database, Previous.Next);

        await ShouldCommitAsync(other);
    }

    [Fact]
    public async Task Holder_does_not_terminate_a_session_without_a_lease_that_has_locked_the_fence_row()
    {
        await BuyElsewhereAsync(Previous);
        await using var administrator = Database.NewShop();
        await using var transaction = await administrator.Database.BeginTransactionAsync();
        await administrator.Database.ExecuteSqlAsync($"SELECT FROM lock_fence WHERE resource = {Lease.Name.Value} FOR UPDATE");

        await ShouldTimeOutAsync(Database, Previous.Next);

        await ShouldCommitAsync(transaction);
    }

    [Fact]
    public async Task Next_holder_does_not_terminate_a_transaction_that_has_been_idle_for_less_than_the_TTL()
    {
        var lease = Previous with { Ttl = TimeSpan.FromHours(1) };
        var previous = await PauseAsync(NewHost(Database), lease, Holder.Guarded);

        await ShouldTimeOutAsync(Database, lease.Next);

        await ShouldCommitAsync(previous);
    }

    [Fact]
    public async Task Next_holder_does_not_terminate_a_transaction_with_an_infinite_idle_limit()
    {
        var previous = await PauseAsync(NewHost(Database, Timeout.InfiniteTimeSpan), Previous, Holder.Guarded);

        await ShouldTimeOutAsync(Database, Previous.Next);

        await ShouldCommitAsync(previous);
    }

    [Fact]
    public async Task Role_that_cannot_terminate_a_paused_holder_logs_the_privileges_that_allow_it()
    {
        var first = await CreateRoleAsync($"first{Id}");
        var second = await CreateRoleAsync($"second{Id}");
        await PauseAsync(NewHost(first), Previous, Holder.Guarded);

        await ShouldTimeOutAsync(second, Previous.Next);
        Log.CountEvent(LogEventIds.CannotTerminatePausedHolder).ShouldBe(1);

        await ExecuteAsync($"GRANT pg_read_all_stats TO second{Id}");
        await ShouldTimeOutAsync(second, Previous.Next);
        Log.CountEvent(LogEventIds.CannotTerminatePausedHolder).ShouldBe(2);

        await ExecuteAsync($"GRANT pg_signal_backend TO second{Id}");
        await BuyUnderAsync(NewHost(second), Previous.Next).WithTestTimeout();
        await StockShouldBeAsync(99);
    }

    [Fact]
    public async Task Role_without_special_privileges_terminates_its_own_paused_holder()
    {
        var database = await CreateRoleAsync($"shop{Id}");
        await PauseAsync(NewHost(database), Previous, Holder.HasSaved);

        await BuyUnderAsync(NewHost(database), Previous.Next).WithTestTimeout();

        await StockShouldBeAsync(99);
    }

    [Fact]
    public async Task Transaction_with_many_locks_uses_a_bounded_part_of_the_lock_table()
    {
        var db = NewHost(Database);
        await using var transaction = await db.Database.BeginTransactionAsync();
        for (var count = 0; count < 40; count++)
            await db.GuardAsync(FakeLease.New());

        var marks = await TestDatabase.ExecuteScalarAsync(db, "SELECT count(*) FROM pg_locks WHERE locktype = 'advisory' AND pid = pg_backend_pid()");

        marks.ShouldBe(48L);
    }

    private ShopDb NewHost(TestDatabase database, TimeSpan? idleLimit = null)
    {
        var services = new ServiceCollection()
            .AddSingleton<ILoggerFactory>(Log)
            .AddDbContext<ShopDb>(database.Configure)
            .AddFence<ShopDb>(options => options.IdleLimit = idleLimit);
        return CreateScope(services).GetRequiredService<ShopDb>();
    }

    /// <summary>Buys the product in a transaction, and returns that transaction without committing it.</summary>
    private async Task<IDbContextTransaction> PauseAsync(ShopDb db, FakeLease lease, Holder holder)
    {
        if (holder == Holder.Guarded)
        {
            await db.Database.BeginTransactionAsync();
            await db.GuardAsync(lease);
            await BuyAsync(db);
        }
        else
        {
            await lease.RunWithFenceAsync(WriteAsync);
        }

        return db.Database.CurrentTransaction!;

        async Task WriteAsync()
        {
            var transaction = await db.Database.BeginTransactionAsync();
            if (holder == Holder.HasSavedAfterSavepoint)
            {
                await transaction.CreateSavepointAsync("start");
                await BuyInBulkAsync(db);
                await transaction.RollbackToSavepointAsync("start");
            }

            await (holder == Holder.HasSentRawSql ? BuyInSqlAsync(db) : BuyAsync(db));
        }
    }

    private Task BuyUnderAsync(ShopDb db, FakeLease lease) => lease.RunWithFenceAsync(() => BuyAsync(db));

    private async Task ShouldTimeOutAsync(TestDatabase database, FakeLease lease)
    {
        var db = NewHost(database);
        db.Database.SetCommandTimeout(WaitSeconds);

        var failure = await Should.ThrowAsync<Exception>(() => BuyUnderAsync(db, lease));

        failure.GetBaseException().ShouldBeOfType<TimeoutException>();
    }

    private async Task ShouldCommitAsync(IDbContextTransaction transaction)
    {
        await transaction.CommitAsync();
        await StockShouldBeAsync(99);
        Log.CountEvent(LogEventIds.PausedHolderTerminated).ShouldBe(0);
    }

    private async Task<TestDatabase> CreateRoleAsync(string name)
    {
        await ExecuteAsync($"CREATE ROLE {name} LOGIN; GRANT SELECT, INSERT, UPDATE ON lock_fence, products TO {name}");
        return Database with { ConnectionString = new NpgsqlConnectionStringBuilder(Database.ConnectionString) { Username = name }.ConnectionString };
    }

    private async Task ExecuteAsync(string sql)
    {
        await using var db = Database.NewShop();
        await TestDatabase.ExecuteScalarAsync(db, sql);
    }
}
