using System.Data.Common;
using RedisLocking.TestSupport;

namespace RedisLocking.EntityFrameworkCore.Tests.AutomaticFence;

/// <summary>Tests the limits that <see cref="LimitWarningTests"/> can't reproduce on PostgreSQL, or that need no database server.</summary>
[Tier.Unit]
public sealed class SqliteLimitWarningTests(Databases databases) : LockedShopTest(databases, Provider.Sqlite)
{
    [Fact]
    public async Task Read_that_times_out_behind_a_SQLite_writer_logs_a_warning()
    {
        Start();
        Db.Database.SetCommandTimeout(1);

        // An open transaction on another connection holds SQLite's only write lock.
        await DisposeAfterTest(Database.NewShop()).Database.BeginTransactionAsync();

        await Should.ThrowAsync<DbException>(() => RunLockedAsync(() => Db.Products.CountAsync()));

        Log.CountEvent(LogEventIds.StatementFailed).ShouldBe(1);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Failed_wait_while_the_transaction_holds_another_lock_logs_a_warning(bool hasTransaction)
    {
        Start();
        await using var otherHolder = await Locks.Mutex($"order:{Id}").AcquireAsync(TimeSpan.Zero);
        await using var transaction = hasTransaction ? await Db.Database.BeginTransactionAsync() : null;
        await RunLockedAsync(() => BuyAsync(Db));

        var waiting = RunLockedAsync(() => Task.CompletedTask, new Ship(Id));

        // Exceed the one second that the message waits for its lock.
        Time.Advance(TimeSpan.FromSeconds(2));

        await Should.ThrowAsync<LockConflictException>(waiting.WithTestTimeout());
        Log.CountEvent(LogEventIds.WaitedWhileHoldingLock).ShouldBe(hasTransaction ? 1 : 0);
    }

    [Locked("order:{Id}", WaitMilliseconds = 1_000)]
    private sealed record Ship(int Id);
}
