using System.Data.Common;
using Microsoft.AspNetCore.Http;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.Extensions.Logging;
using Npgsql;
using RedisLocking.EntityFrameworkCore.Tests.Idempotency;

namespace RedisLocking.EntityFrameworkCore.Tests.AutomaticFence;

/// <summary>Tests the commit that carries its token check on PostgreSQL. The fake leases never detect a loss, as in a paused process.</summary>
[Tier.System]
public sealed class CombinedCommitTests(Databases databases) : LockedShopTest(databases, Provider.PostgreSql)
{
    private const string CombinedCommit = "SAVEPOINT redis_locking_check";
    private const string Fallback = "ROLLBACK TO SAVEPOINT redis_locking_check";

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Current_holder_commits_with_its_check_and_can_use_the_context_afterward(bool isSynchronous)
    {
        using var spans = new DatabaseSpans();

        await BuyInTransactionAsync(Db, isSynchronous: isSynchronous);

        spans.CountStartingWith(CombinedCommit).ShouldBe(1);
        spans.CountStartingWith(Fallback).ShouldBe(0);
        spans.Failed.ShouldBeEmpty();
        await StockShouldBeAsync(99);
        await BuyInTransactionAsync(Db, isSynchronous: isSynchronous);
        await StockShouldBeAsync(98);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Superseded_holder_receives_the_loss_from_its_commit_and_stores_nothing(bool isSynchronous)
    {
        using var spans = new DatabaseSpans();

        await Should.ThrowAsync<LockLostException>(() => BuyInTransactionAsync(Db, () => Database.CommitElsewhereAsync(Lease.Next), isSynchronous));

        spans.CountStartingWith(Fallback).ShouldBe(1);
        await StockShouldBeAsync(100);
    }

    [Fact]
    public async Task Superseded_holder_that_repeats_its_commit_stores_nothing()
    {
        await Lease.RunWithFenceAsync(async () =>
        {
            await using var transaction = await Db.Database.BeginTransactionAsync();
            await BuyAsync(Db);
            await Database.CommitElsewhereAsync(Lease.Next);

            await Should.ThrowAsync<LockLostException>(() => transaction.CommitAsync());
            await Should.ThrowAsync<LockLostException>(() => transaction.CommitAsync());
        });

        await StockShouldBeAsync(100);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Save_of_multiple_rows_is_rejected_if_either_of_its_two_locks_is_superseded(bool isInnerSuperseded)
    {
        var inner = FakeLease.New();
        using var spans = new DatabaseSpans();

        await Should.ThrowAsync<LockLostException>(() => Lease.RunWithFenceAsync(() => inner.RunWithFenceAsync(async () =>
        {
            var product = await Db.Products.SingleAsync(row => row.Id == Id);
            await Database.CommitElsewhereAsync(isInnerSuperseded ? inner.Next : Lease.Next);
            product.Stock--;
            Db.Add(new Product { Id = OtherProductId });
            await Db.SaveChangesAsync();
        })));

        spans.CountStartingWith(Fallback).ShouldBe(1);
        await StockShouldBeAsync(100);
    }

    [Fact]
    public async Task Commit_waits_for_a_fence_row_that_is_only_locked_and_then_succeeds()
    {
        await using var other = await BeginOtherTransactionAsync();
        using var spans = new DatabaseSpans();

        var purchase = BuyInTransactionAsync(Db, () => ExecuteAsync(other, $"SELECT FROM lock_fence WHERE resource = '{Lease.Name}' FOR SHARE"));
        await WaitForBlockedSessionAsync();
        await other.CloseAsync();
        await purchase;

        spans.CountStartingWith(Fallback).ShouldBe(1);
        await StockShouldBeAsync(99);
    }

    [Fact]
    public async Task Commit_is_rejected_if_the_token_that_it_waits_for_is_newer()
    {
        await using var other = await BeginOtherTransactionAsync();

        var purchase = BuyInTransactionAsync(Db, () => ExecuteAsync(other, $"UPDATE lock_fence SET token = token + 1 WHERE resource = '{Lease.Name}'"));
        await WaitForBlockedSessionAsync();
        await ExecuteAsync(other, "COMMIT");

        await Should.ThrowAsync<LockLostException>(() => purchase);
        await StockShouldBeAsync(100);
    }

    // These include the SQLSTATEs of a failed check and of a failed transaction.
    [Theory]
    [InlineData(PostgresErrorCodes.UniqueViolation)]
    [InlineData(PostgresErrorCodes.InvalidTextRepresentation)]
    [InlineData(PostgresErrorCodes.InFailedSqlTransaction)]
    [InlineData(PostgresErrorCodes.ReadOnlySqlTransaction)]
    [InlineData(PostgresErrorCodes.SerializationFailure)]
    public async Task Deferred_trigger_fails_the_commit_as_on_plain_EF_Core(string sqlState)
    {
        await using var plain = Database.NewShop();
        var createTrigger =
            $"""
            CREATE FUNCTION fail{Id}() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RAISE 'Rejected' USING ERRCODE = '{sqlState}'; END $$;
            CREATE CONSTRAINT TRIGGER fail{Id} AFTER UPDATE ON products INITIALLY DEFERRED FOR EACH ROW WHEN (NEW.id = {Id}) EXECUTE FUNCTION fail{Id}()
            """;
        await TestDatabase.ExecuteScalarAsync(plain, createTrigger);
        var expected = await Should.ThrowAsync<PostgresException>(() => BuyInTransactionAsync(plain));
        using var spans = new DatabaseSpans();

        var failure = await Should.ThrowAsync<PostgresException>(() => BuyInTransactionAsync(Db));

        failure.Message.ShouldBe(expected.Message);
        spans.CountStartingWith(CombinedCommit).ShouldBe(1);
        await StockShouldBeAsync(100);
    }

    [Fact]
    public async Task Commit_of_a_failed_transaction_rolls_back_as_on_plain_EF_Core()
    {
        await using var plain = Database.NewShop();
        var zero = 0;

        foreach (var db in new[] { plain, Db })
            await BuyInTransactionAsync(db, () => Should.ThrowAsync<PostgresException>(() => db.Products.CountAsync(product => product.Stock / zero > 0)));

        await StockShouldBeAsync(100);
    }

    [Fact]
    public async Task Canceled_commit_stores_nothing()
    {
        await Lease.RunWithFenceAsync(async () =>
        {
            await using var transaction = await Db.Database.BeginTransactionAsync();
            await BuyAsync(Db);

            await Should.ThrowAsync<OperationCanceledException>(() => transaction.CommitAsync(new CancellationToken(canceled: true)));
        });

        await StockShouldBeAsync(100);
    }

    [Fact]
    public async Task Transaction_interceptor_can_prevent_the_commit()
    {
        await using var db = new ShopDb(Database.Options<ShopDb>().UseFencing().AddInterceptors(new CommitVeto()).Options);

        await Should.ThrowAsync<NotSupportedException>(() => BuyInTransactionAsync(db));

        await StockShouldBeAsync(100);
    }

    [Fact]
    public async Task Idempotent_request_commits_with_its_check()
    {
        await using var app = await RetryApp.StartAsync(Database.Configure);
        int? combinedCommits = null;

        await app.SendAsync("locked", Id, Guid.NewGuid(), async (_, db) =>
        {
            using var spans = new DatabaseSpans();
            await BuyInTransactionAsync(db);
            combinedCommits = spans.CountStartingWith(CombinedCommit);
            return StatusCodes.Status200OK;
        });

        combinedCommits.ShouldBe(1);
        await StockShouldBeAsync(99);
    }

    [Fact]
    public async Task EF_Core_logs_the_same_commands_and_transaction_events_as_without_the_fence()
    {
        List<EventId> plainEvents = [];
        List<EventId> fencedEvents = [];
        await using var plain = new ShopDb(CreateOptions(plainEvents).Options);
        await using var fenced = new ShopDb(CreateOptions(fencedEvents).UseFencing().Options);

        await BuyInTransactionAsync(plain);
        await BuyInTransactionAsync(fenced);

        fencedEvents.ShouldContain(RelationalEventId.TransactionCommitted);
        fencedEvents.ShouldBe(plainEvents);

        DbContextOptionsBuilder<ShopDb> CreateOptions(List<EventId> events) =>
            Database.Options<ShopDb>().LogTo((id, _) => IsCommandOrTransaction(id), data => events.Add(data.EventId));

        static bool IsCommandOrTransaction(EventId id) =>
            id == RelationalEventId.CommandExecuted || id.Name!.StartsWith(DbLoggerCategory.Database.Transaction.Name, StringComparison.Ordinal);
    }

    private static async Task ExecuteAsync(NpgsqlConnection connection, string sql)
    {
        await using var command = new NpgsqlCommand(sql, connection);
        await command.ExecuteNonQueryAsync();
    }

    private async Task<NpgsqlConnection> BeginOtherTransactionAsync()
    {
        var connection = new NpgsqlConnection($"{Database.ConnectionString};Pooling=false");
        await connection.OpenAsync();
        await ExecuteAsync(connection, "BEGIN");
        return connection;
    }

    private Task BuyInTransactionAsync(ShopDb db, Func<Task>? beforeCommit = null, bool isSynchronous = false) => Lease.RunWithFenceAsync(async () =>
    {
        await using var transaction = await db.Database.BeginTransactionAsync();
        await BuyAsync(db);
        if (beforeCommit is not null)
            await beforeCommit();

        if (isSynchronous)
            transaction.Commit();
        else
            await transaction.CommitAsync();
    });

    private sealed class CommitVeto : DbTransactionInterceptor
    {
        public override ValueTask<InterceptionResult> TransactionCommittingAsync(
            DbTransaction transaction, TransactionEventData eventData, InterceptionResult result, CancellationToken cancellationToken = default) =>
            throw new NotSupportedException();
    }
}
