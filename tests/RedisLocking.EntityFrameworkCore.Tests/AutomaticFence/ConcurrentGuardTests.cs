namespace RedisLocking.EntityFrameworkCore.Tests.AutomaticFence;

/// <summary>Tests a guard whose lease has another open transaction.</summary>
public abstract class ConcurrentGuardTests(Databases databases, Provider provider) : LockedShopTest(databases, provider)
{
    [Fact]
    public async Task Guard_waits_for_another_guard_of_the_same_lease()
    {
        await using var transaction = await Db.Database.BeginTransactionAsync();
        await Db.GuardAsync(Lease);

        var second = BuyElsewhereAsync(Lease);
        await WaitForBlockedSessionAsync();
        await BuyAsync(Db);
        await transaction.CommitAsync();
        await second;

        await StockShouldBeAsync(98);
    }

    [Fact]
    public async Task Guard_does_not_wait_for_a_row_that_the_fence_has_locked_for_the_same_request()
    {
        Start();

        await RunLockedAsync(async () =>
        {
            // Raw SQL locks the fence row immediately.
            await using var first = await Db.Database.BeginTransactionAsync();
            await Db.Database.ExecuteSqlAsync($"UPDATE products SET stock = 0 WHERE id = {OtherProductId}");

            var second = NewContext();
            await using var transaction = await second.Database.BeginTransactionAsync();
            await second.GuardAsync(HeldLease);
            await BuyAsync(second);
            await transaction.CommitAsync();
        });

        await StockShouldBeAsync(99);
    }
}

[Tier.System]
public sealed class PostgreSqlConcurrentGuardTests(Databases databases) : ConcurrentGuardTests(databases, Provider.PostgreSql);

[Tier.System]
public sealed class MySqlConnectorConcurrentGuardTests(Databases databases) : ConcurrentGuardTests(databases, Provider.MySqlConnector);
