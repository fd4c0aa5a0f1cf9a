using System.Data.Common;
using System.Transactions;
using Npgsql;
using RedisLocking.TestSupport;
using IsolationLevel = System.Data.IsolationLevel;

namespace RedisLocking.EntityFrameworkCore.Tests.Contracts;

/// <summary>Tests the cases that SQLite doesn't support: concurrent transactions, a <see cref="TransactionScope"/>, and the idle limit.</summary>
public abstract class ServerGuardContract(Databases databases, Provider provider) : GuardContract(databases, provider)
{
    private const string SerializationFailure = "40001";

    [Fact]
    public async Task Guard_fails_in_a_snapshot_that_misses_the_commit_of_a_previous_holder()
    {
        await using var transaction = await Db.Database.BeginTransactionAsync(IsolationLevel.RepeatableRead);

        // The first read creates the snapshot.
        await Db.Products.FindAsync(Id);
        await BuyElsewhereAsync(Lease);

        var failure = await Should.ThrowAsync<DbException>(() => Db.GuardAsync(Lease.Next));
        failure.SqlState.ShouldBe(SerializationFailure);
    }

    [Fact]
    public async Task Nested_guard_sees_commits_made_after_the_first_read_of_the_handler()
    {
        var nested = FakeLease.New();

        await RunAsync(async transaction =>
        {
            await Db.Products.FindAsync(Id);
            await BuyElsewhereAsync(nested);
            await transaction.GuardAsync(nested.Next);
            await BuyAsync(Db);
        });

        await StockShouldBeAsync(98);
    }

    [Fact]
    public async Task Nested_guard_rejects_a_change_to_a_value_that_the_previous_holder_has_changed()
    {
        var nested = FakeLease.New();

        await ShouldRejectAsync(() => RunAsync(async transaction =>
        {
            (await Db.Products.FindAsync(Id))!.Stock--;
            await BuyElsewhereAsync(nested);
            await transaction.GuardAsync(nested.Next);
        }), "Product is Modified");

        await StockShouldBeAsync(99);
    }

    [Theory]
    [MemberData(nameof(FromContainer))]
    public async Task GuardAsync_guards_a_TransactionScope(bool fromContainer)
    {
        var db = GetContext(fromContainer);
        using (var scope = new TransactionScope(TransactionScopeAsyncFlowOption.Enabled))
        {
            await db.GuardAsync(Lease.Next);
            await BuyAsync(db);
            scope.Complete();
        }

        using (new TransactionScope(TransactionScopeAsyncFlowOption.Enabled))
        {
            await Should.ThrowAsync<LockLostException>(() => db.GuardAsync(Lease));
            await ShouldRejectWritesAsync(db);
        }

        await StockShouldBeAsync(99);
    }

    [Fact]
    public async Task Paused_holder_blocks_the_next_one_only_for_its_TTL()
    {
        // On MySQL, the next holder can't terminate a transaction, so the application sets a limit.
        var lease = Lease with { Ttl = TimeSpan.FromSeconds(3) };
        Scope = NewScope(options => options.IdleLimit = Database.IsMySql ? lease.Ttl : null);

        await Should.ThrowAsync<LockUnavailableException>(() => RunAsync(async _ =>
        {
            // This waits for the fence row until the handler's transaction is terminated.
            await BuyElsewhereAsync(lease.Next).WithTestTimeout();
            await BuyAsync(Db);
        }, lease));

        await RunAsync(_ => BuyAsync(Db), Lease.Next);
        await StockShouldBeAsync(98);
    }

    [Fact]
    public async Task Healthy_handler_can_be_idle_for_longer_than_its_TTL()
    {
        await RunAsync(async _ =>
        {
            await BuyAsync(Db);
            await Task.Delay(TimeSpan.FromSeconds(2.5));
            await BuyAsync(Db);
        }, Lease with { Ttl = TimeSpan.FromSeconds(1) });

        await StockShouldBeAsync(98);
    }

    [Fact]
    public async Task Idle_timeout_does_not_hide_the_exception_of_the_handler()
    {
        Scope = NewScope(options => options.IdleLimit = TimeSpan.FromSeconds(3));

        await Should.ThrowAsync<FormatException>(() => RunAsync(async _ =>
        {
            // This waits for the fence row until the idle limit terminates the handler's transaction.
            await BuyElsewhereAsync(Lease.Next).WithTestTimeout();
            throw new FormatException();
        }));

        await RunAsync(_ => BuyAsync(Db), Lease.Next);
        await StockShouldBeAsync(98);
    }

    // An option of -1 represents an infinite limit. Like the default outside of a request, it leaves the setting unchanged.
    [Theory]
    [InlineData(null, null, true)]
    [InlineData(9, 9, true)]
    [InlineData(-1, null, true)]
    [InlineData(null, null, false)]
    [InlineData(9, 9, false)]
    [InlineData(-1, null, false)]
    public async Task Idle_limit_follows_the_option_and_is_removed_after_the_transaction(int? optionSeconds, int? expectedSeconds, bool isGuarded)
    {
        TimeSpan? idleLimit = optionSeconds switch
        {
            null => null,
            -1 => Timeout.InfiniteTimeSpan,
            _ => TimeSpan.FromSeconds(optionSeconds.Value),
        };
        Scope = NewScope(options => options.IdleLimit = idleLimit);
        await Db.Database.OpenConnectionAsync();
        var original = await Database.ReadIdleSecondsAsync(Db);

        foreach (var commits in new[] { true, false })
        {
            await using (var transaction = await Db.Database.BeginTransactionAsync())
            {
                await (isGuarded ? Db.GuardAsync(Lease) : Lease.RunWithFenceAsync(() => BuyInBulkAsync(Db)));
                (await Database.ReadIdleSecondsAsync(Db)).ShouldBe(expectedSeconds ?? original);
                if (commits)
                    await transaction.CommitAsync();
            }

            (await Database.ReadIdleSecondsAsync(Db)).ShouldBe(original);
        }
    }
}

[Tier.System]
public sealed class PostgreSqlGuardTests(Databases databases) : ServerGuardContract(databases, Provider.PostgreSql)
{
    [Fact]
    public async Task Guard_of_a_recorded_token_at_SERIALIZABLE_makes_an_older_snapshot_fail()
    {
        await BuyElsewhereAsync(Lease);
        await using var transaction = await Db.Database.BeginTransactionAsync(IsolationLevel.RepeatableRead);
        await Db.Products.FindAsync(Id);
        await using var previous = Database.NewFencedShop();
        await previous.Database.BeginTransactionAsync(IsolationLevel.Serializable);
        await previous.GuardAsync(Lease);
        await BuyAsync(previous);
        await previous.Database.CommitTransactionAsync();

        var failure = await Should.ThrowAsync<PostgresException>(() => Db.GuardAsync(Lease.Next));

        failure.SqlState.ShouldBe(PostgresErrorCodes.SerializationFailure);
    }

    [Fact]
    public async Task Guard_fails_in_a_read_only_transaction()
    {
        await using var transaction = await Db.Database.BeginTransactionAsync();
        await Db.Database.ExecuteSqlRawAsync("SET TRANSACTION READ ONLY");

        var failure = await Should.ThrowAsync<PostgresException>(() => Db.GuardAsync(Lease));

        failure.SqlState.ShouldBe(PostgresErrorCodes.ReadOnlySqlTransaction);
    }
}

[Tier.System]
public sealed class MySqlConnectorGuardTests(Databases databases) : ServerGuardContract(databases, Provider.MySqlConnector);

[Trait("Category", "Databases")]
[Tier.System]
public sealed class MySqlDataGuardTests(Databases databases) : ServerGuardContract(databases, Provider.MySqlData);
