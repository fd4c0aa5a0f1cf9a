using Microsoft.Data.SqlClient;
using RedisLocking.TestSupport;

namespace RedisLocking.EntityFrameworkCore.Tests.SqlServer;

/// <summary>
/// Verifies that the common <c>catch { Rollback(); throw; }</c> pattern preserves its exception. SqlClient throws on the rollback of a transaction that has
/// completed, except for the first rollback after SQL Server has rolled it back.
/// </summary>
[Trait("Category", "Databases")]
[Tier.System]
public sealed class RollbackTests(Databases databases) : SqlServerShopTest(databases)
{
    internal const string WinDeadlocks = "SET DEADLOCK_PRIORITY HIGH";

    private const int DeadlockErrorNumber = 1205;

    public static TheoryData<bool> IsAsync => [false, true];

    public static TheoryData<bool, bool> AroundLockAndIsAsync => new MatrixTheoryData<bool, bool>([false, true], [false, true]);

    [Theory]
    [MemberData(nameof(IsAsync))]
    public async Task Rollback_does_not_hide_a_rejected_commit(bool isAsync)
    {
        Start();

        await Should.ThrowAsync<LockLostException>(() => RunLockedAsync(() => InTransactionAsync(isAsync, async () =>
        {
            await BuyAsync(Db);
            await RecordNewerTokenAsync(NewerLease);
        })));

        await StockShouldBeAsync(100);
    }

    [Theory]
    [MemberData(nameof(IsAsync))]
    public async Task Rollback_does_not_hide_a_rejected_request_inside_the_transaction(bool isAsync)
    {
        Start();
        await RecordNewerTokenAsync(new FakeLease($"product:{Id}", long.MaxValue));

        await Should.ThrowAsync<LockLostException>(() => InTransactionAsync(isAsync, () => RunLockedAsync(() => BuyAsync(Db))));

        await StockShouldBeAsync(100);
    }

    [Theory]
    [MemberData(nameof(AroundLockAndIsAsync))]
    public async Task Rollback_does_not_hide_a_deadlock(bool isAroundLock, bool isAsync)
    {
        // Another transaction locks a second product. Its higher priority makes the transaction under test the deadlock victim.
        var other = DisposeAfterTest(Database.NewShop());
        other.Add(new Product { Id = -Id });
        await other.SaveChangesAsync();
        await using var otherTransaction = await other.Database.BeginTransactionAsync();
        await TestDatabase.ExecuteScalarAsync(other, WinDeadlocks);
        await ChangeOtherProductAsync(other);
        var otherPurchase = Task.CompletedTask;
        Start();

        var failure = await Should.ThrowAsync<Exception>(() => isAroundLock
            ? InTransactionAsync(isAsync, () => RunLockedAsync(DeadlockAsync))
            : RunLockedAsync(() => InTransactionAsync(isAsync, DeadlockAsync)));

        await otherPurchase.WithTestTimeout();
        await otherTransaction.CommitAsync();

        // EF Core wraps transient errors.
        failure.GetBaseException().ShouldBeOfType<SqlException>().Number.ShouldBe(DeadlockErrorNumber);
        await StockShouldBeAsync(99);

        async Task DeadlockAsync()
        {
            await BuyInBulkAsync(Db);
            otherPurchase = BuyInBulkAsync(other);
            await ChangeOtherProductAsync(Db);
        }
    }

    private Task<int> ChangeOtherProductAsync(ShopDb db) =>
        db.Products.Where(product => product.Id == -Id).ExecuteUpdateAsync(set => set.SetProperty(product => product.Stock, product => product.Stock + 1));

    private async Task InTransactionAsync(bool isAsync, Func<Task> work)
    {
        await using var transaction = await Db.Database.BeginTransactionAsync();
        try
        {
            await work();
            await transaction.CommitAsync();
        }
        catch
        {
            if (isAsync)
                await transaction.RollbackAsync();
            else
                transaction.Rollback();
            throw;
        }
    }
}
