using System.Data;
using System.Data.Common;

namespace RedisLocking.Fencing.Tests.Sql;

/// <summary>Tests the guard at REPEATABLE READ, where a read before the guard creates the snapshot for all later reads.</summary>
public abstract class SnapshotContract(Driver driver)
{
    private const string SerializationFailure = "40001";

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

        // This read creates the snapshot, which misses the following commit.
        (await writer.CountAsync()).ShouldBe(0);
        await database.WriteAsync(older);

        var failure = await database.Fence.GuardAsync(writer.Transaction, newer).ShouldThrowAsync<DbException>();

        failure.SqlState.ShouldBe(SerializationFailure);
        failure.IsTransient.ShouldBeTrue();
        await writer.ContinueAfterFailureAsync(newer);
        (await database.ReadTokensAsync()).ShouldBe([3]);
    }

    [Theory]
    [InlineData(IsolationLevel.RepeatableRead, "order:43")]
    [InlineData(IsolationLevel.ReadCommitted, "order:42")]
    public async Task Read_before_the_guard_is_allowed_if_later_reads_miss_no_commit_under_the_lock(IsolationLevel isolation, string otherLockName)
    {
        await using var database = await TestDatabase.CreateWithFenceRowAsync(driver);
        await using var writer = await database.BeginAsync(isolation);

        // Read before the guard, and then let another holder commit.
        (await writer.CountAsync()).ShouldBe(0);
        await database.WriteAsync(new TestLease(otherLockName, 3));
        var lease = new TestLease("order:42", 4);

        // The second guard verifies that the transaction's own update of the fence row isn't treated as a missed commit.
        await database.Fence.GuardAsync(writer.Transaction, lease);
        await database.Fence.GuardAsync(writer.Transaction, lease);

        (await writer.CountAsync()).ShouldBe(otherLockName == "order:42" ? 1 : 0);
    }
}
