using System.Transactions;
using RedisLocking.TestSupport;
using IsolationLevel = System.Data.IsolationLevel;

namespace RedisLocking.EntityFrameworkCore.Tests.AutomaticFence;

/// <summary>Tests a PostgreSQL transaction that waits at the fence row for a previous holder, whose commit doesn't update that row.</summary>
[Tier.System]
public sealed class SnapshotWaitTests(Databases databases) : LockedShopTest(databases, Provider.PostgreSql)
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Repeatable_read_transaction_from_before_the_lock_misses_the_commit_and_logs_a_warning(bool isFenced)
    {
        var seesCommit = await WaitForPreviousHolderAsync(IsolationLevel.RepeatableRead, beginsBeforeLock: true, isFenced);

        seesCommit.ShouldBeFalse();
        Log.CountEvent(LogEventIds.SnapshotBeforeLock).ShouldBe(1);
    }

    [Theory]
    [InlineData(IsolationLevel.ReadCommitted, true, false)]
    [InlineData(IsolationLevel.ReadCommitted, true, true)]
    [InlineData(IsolationLevel.RepeatableRead, false, false)]
    public async Task Transaction_within_the_guarantee_sees_the_commit_and_logs_no_warning(IsolationLevel level, bool beginsBeforeLock, bool isFenced)
    {
        var seesCommit = await WaitForPreviousHolderAsync(level, beginsBeforeLock, isFenced);

        seesCommit.ShouldBeTrue();
        Log.CountEvent(LogEventIds.SnapshotBeforeLock).ShouldBe(0);
    }

    /// <summary>Commits an insert of the previous holder while the next holder waits for it. Returns whether the next holder then sees that insert.</summary>
    private async Task<bool> WaitForPreviousHolderAsync(IsolationLevel level, bool beginsBeforeLock, bool isFenced)
    {
        Start();
        Task<bool> nextHolder = null!;
        await RunLockedAsync(async () =>
        {
            // A TransactionScope commits without EF Core, so it only locks the fence row.
            using var scope = new TransactionScope(TransactionScopeAsyncFlowOption.Enabled);
            Db.Add(new Product { Id = OtherProductId });
            await Db.SaveChangesAsync();
            await HeldLease.DisposeAsync();

            nextHolder = SeparateAsyncFlow.RunAsync(() => ReadAsNextHolderAsync(level, beginsBeforeLock, isFenced));
            await WaitForBlockedSessionAsync();
            scope.Complete();
        });

        return await nextHolder.WithTestTimeout();
    }

    private async Task<bool> ReadAsNextHolderAsync(IsolationLevel level, bool beginsBeforeLock, bool isFenced)
    {
        await using var request = Scope.CreateAsyncScope();
        var services = request.ServiceProvider;
        var db = services.GetRequiredService<ShopDb>();
        if (beginsBeforeLock)
            await db.Database.BeginTransactionAsync(level);

        var seesCommit = false;
        object message = isFenced ? new FencedSell(Id) : new Sell(Id);
        await services.GetRequiredService<IMessageLocks>().RunAsync(message, services, async _ =>
        {
            if (!beginsBeforeLock)
                await db.Database.BeginTransactionAsync(level);
            seesCommit = await db.Products.AnyAsync(product => product.Id == OtherProductId);
        });

        await db.Database.CommitTransactionAsync();
        return seesCommit;
    }
}
