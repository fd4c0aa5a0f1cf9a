using System.Data;
using System.Data.Common;

namespace RedisLocking.Fencing.Tests.Sql;

/// <summary>Tests the guard at REPEATABLE READ, where a read before the guard creates the snapshot for all later reads.</summary>
public abstract class SnapshotContract(Driver driver)
{
    [Theory]
    [InlineData("the first row")]
    [InlineData("an earlier holder")]
    [InlineData("the same lease")]
    public async Task Snapshot_that_misses_a_commit_under_the_lock_causes_a_serialization_failure(string committed)
    {
        await using var database = await TestDatabase.CreateAsync(driver);
        var older = new TestLease("order:42", 3);
        var newer = committed == "the same lease" ? older : new TestLease("order:42", 4);
        if (committed != "the first row")
            await database.GuardAsync(older);
        await using var writer = await database.BeginAsync(IsolationLevel.RepeatableRead);
        (await writer.CountAsync()).ShouldBe(0);
        await database.WriteAsync(older);

        var failure = await database.Fence.GuardAsync(writer.Transaction, newer).ShouldThrowAsync<DbException>();

        (failure.SqlState, failure.IsTransient).ShouldBe(("40001", true));
        await writer.ContinueAfterFailureAsync(newer);
        (await database.ReadTokensAsync()).ShouldBe([3]);
    }

    [Theory]
    [InlineData(IsolationLevel.RepeatableRead, "order:43")]
    [InlineData(IsolationLevel.ReadCommitted, "order:42")]
    public async Task Read_before_the_guard_is_allowed_if_later_reads_miss_no_commit_under_the_lock(IsolationLevel isolation, string other)
    {
        await using var database = await TestDatabase.CreateWithFenceRowAsync(driver);
        await using var writer = await database.BeginAsync(isolation);
        (await writer.CountAsync()).ShouldBe(0);
        await database.WriteAsync(new TestLease(other, 3));
        var lease = new TestLease("order:42", 4);

        await database.Fence.GuardAsync(writer.Transaction, lease);
        await database.Fence.GuardAsync(writer.Transaction, lease);

        (await writer.CountAsync()).ShouldBe(other == "order:42" ? 1 : 0);
    }
}
