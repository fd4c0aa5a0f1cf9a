using System.Data;

namespace RedisLocking.EntityFrameworkCore.Tests.AutomaticFence;

/// <summary>Tests that a sender's lock still fences a <c>[Fenced]</c> message that has another lock and joins the application's transaction.</summary>
public abstract class EnclosingLockTests(Databases databases, Provider provider) : LockedShopTest(databases, provider)
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Fenced_message_in_a_TransactionScope_is_rejected_only_if_its_sender_is_superseded(bool isSuperseded)
    {
        Start();

        var failure = await Record.ExceptionAsync(() => RunLockedAsync(async () =>
        {
            await Db.Products.CountAsync();
            var newerLease = NewerLease;
            Locks.Lose(HeldLease.Name);
            if (isSuperseded)
                await BuyElsewhereAsync(newerLease);

            using var scope = NewTransactionScope();
            await RunLockedAsync(() => BuyInBulkAsync(Db), new FencedSell(OtherProductId));
            scope.Complete();
        }));

        (failure?.GetType()).ShouldBe(isSuperseded ? typeof(LockLostException) : null);
        await StockShouldBeAsync(99);
    }

    [Fact]
    public async Task Fenced_message_that_fails_in_a_joined_transaction_causes_no_warning()
    {
        Start();
        await using var transaction = await Db.Database.BeginTransactionAsync(IsolationLevel.ReadCommitted);

        await Should.ThrowAsync<FormatException>(() => RunLockedAsync(BuyAndFailAsync, new FencedSell(Id)));
        await RunLockedAsync(() => BuyAsync(Db), new FencedSell(Id));
        await transaction.CommitAsync();

        await StockShouldBeAsync(99);
        Log.Lines.ShouldBeEmpty();

        async Task BuyAndFailAsync()
        {
            await BuyAsync(Db);
            throw new FormatException();
        }
    }

    [Fact]
    public async Task Fenced_message_in_a_transaction_from_before_both_locks_reads_after_the_token_of_its_sender_is_recorded()
    {
        Start();
        await using var transaction = await Db.Database.BeginTransactionAsync(IsolationLevel.ReadCommitted);

        await RunLockedAsync(async () =>
        {
            var sender = HeldLease;
            var query = $"SELECT token FROM lock_fence WHERE resource = '{sender.Name}'";
            object? token = null;
            await RunLockedAsync(async () => token = await TestDatabase.ExecuteScalarAsync(Db, query), new FencedSell(OtherProductId));
            token.ShouldBe(sender.FencingToken.Value);
        });
    }
}

[Tier.System]
public sealed class PostgreSqlEnclosingLockTests(Databases databases) : EnclosingLockTests(databases, Provider.PostgreSql);

[Tier.System]
public sealed class MySqlConnectorEnclosingLockTests(Databases databases) : EnclosingLockTests(databases, Provider.MySqlConnector);
