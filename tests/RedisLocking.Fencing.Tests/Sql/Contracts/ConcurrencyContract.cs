using System.Data.Common;
using RedisLocking.TestSupport;

namespace RedisLocking.Fencing.Tests.Sql;

/// <summary>Tests two concurrent transactions of one lock, where the second waits until the first commits or rolls back.</summary>
public abstract class ConcurrencyContract(Driver driver)
{
    private static readonly TestLease Older = new("order:42", 3);
    private static readonly TestLease Newer = new("order:42", 4);
    private static readonly byte[] Request = [1];
    private static readonly byte[] Response = [2];
    private static readonly TimeSpan Day = TimeSpan.FromDays(1);

    public static TheoryData<bool> HasRow => [true, false];

    [Theory]
    [MemberData(nameof(HasRow))]
    public async Task Newer_holder_waits_for_an_older_one_and_sees_its_writes(bool hasRow)
    {
        await using var database = await CreateAsync(hasRow);
        await using var older = await database.BeginAsync();
        await using var newer = await database.BeginAsync();
        await database.Fence.GuardAsync(older.Transaction, Older).WithTestTimeout();

        var pendingGuard = database.Fence.GuardAsync(newer.Transaction, Newer);
        await database.WaitUntilBlockedAsync();
        await older.WriteAsync(Older);
        await older.CommitAsync();
        await pendingGuard.WithTestTimeout();

        (await newer.CountAsync()).ShouldBe(1);
        await newer.WriteAsync(Newer);
        await newer.CommitAsync();
        (await database.ReadTokensAsync()).ShouldBe([3, 4]);
    }

    [Theory]
    [MemberData(nameof(HasRow))]
    public async Task Older_holder_waits_for_a_newer_one_and_is_rejected(bool hasRow)
    {
        await using var database = await CreateAsync(hasRow);
        await using var older = await database.BeginAsync();
        await using var newer = await database.BeginAsync();
        await database.Fence.GuardAsync(newer.Transaction, Newer).WithTestTimeout();

        var pendingGuard = database.Fence.GuardAsync(older.Transaction, Older);
        await database.WaitUntilBlockedAsync();
        await newer.WriteAsync(Newer);
        await newer.CommitAsync();

        await pendingGuard.WithTestTimeout().ShouldThrowAsync<LockLostException>();
        (await database.ReadTokensAsync()).ShouldBe([4]);
    }

    [Theory]
    [MemberData(nameof(HasRow))]
    public async Task Older_holder_succeeds_if_the_newer_one_rolls_back(bool hasRow)
    {
        await using var database = await CreateAsync(hasRow);
        await using var older = await database.BeginAsync();
        await using var newer = await database.BeginAsync();
        await database.Fence.GuardAsync(newer.Transaction, Newer).WithTestTimeout();

        var pendingGuard = database.Fence.GuardAsync(older.Transaction, Older);
        await database.WaitUntilBlockedAsync();
        await newer.RollbackAsync();
        await pendingGuard.WithTestTimeout();

        await older.WriteAsync(Older);
        await older.CommitAsync();
        (await database.ReadTokensAsync()).ShouldBe([3]);
    }

    [Fact]
    public async Task Second_of_two_concurrent_leases_with_the_same_token_is_rejected()
    {
        await using var database = await CreateAsync(hasRow: false);
        await using var first = await database.BeginAsync();
        await using var second = await database.BeginAsync();
        await database.Fence.GuardAsync(first.Transaction, new TestLease("order:42", 5)).WithTestTimeout();

        var pendingGuard = database.Fence.GuardAsync(second.Transaction, new TestLease("order:42", 5));
        await database.WaitUntilBlockedAsync();
        await first.CommitAsync();

        await pendingGuard.WithTestTimeout().ShouldThrowAsync<LockLostException>();
    }

    [Fact]
    public async Task Transactions_of_different_locks_do_not_block_each_other()
    {
        await using var database = await CreateAsync(hasRow: true);
        await using var open = await database.BeginAsync();
        await database.Fence.GuardAsync(open.Transaction, new TestLease("order:44", 1)).WithTestTimeout();
        await database.ResponseStore.KeepAsync(open.Transaction, new AnswerToKeep("key:2", new(1), Request, Response, Day)).WithTestTimeout();

        // These names sort next to the two locked rows, so a range lock would block them.
        foreach (var name in (string[])["order:42", "order:43", "order:45", "key:1", "key:3"])
        {
            await database.WriteAsync(new TestLease(name, 9));
            await database.ResponseStore.BeginAsync(name, new(9), Request, Day).WithTestTimeout();
        }

        (await database.CountAsync("writes")).ShouldBe(5);
    }

    [Fact]
    public async Task Lease_of_multiple_locks_sees_what_was_committed_while_it_waited_for_the_last_one()
    {
        await using var database = await CreateAsync(hasRow: true);
        await using var older = await database.BeginAsync();
        await using var newer = await database.BeginAsync();
        await database.Fence.GuardAsync(older.Transaction, Older).WithTestTimeout();

        var pendingGuard = database.Fence.GuardAsync(newer.Transaction, new TestLease("order:42", 4) { Parts = [Newer, new TestLease("account:a", 1)] });
        await database.WaitUntilBlockedAsync();
        await older.WriteAsync(Older);
        await older.CommitAsync();
        await pendingGuard.WithTestTimeout();

        (await newer.CountAsync()).ShouldBe(1);
    }

    [Fact]
    public async Task Guard_that_is_canceled_while_waiting_fails_its_transaction()
    {
        await using var database = await CreateAsync(hasRow: true);
        await using var older = await database.BeginAsync();
        await using var newer = await database.BeginAsync();
        await database.Fence.GuardAsync(older.Transaction, Older);
        using var stop = new CancellationTokenSource();
        var pendingGuard = database.Fence.GuardAsync(newer.Transaction, Newer, stop.Token);
        await database.WaitUntilBlockedAsync();

        await stop.CancelAsync();

        await pendingGuard.WithTestTimeout().ShouldThrowAsync<OperationCanceledException>();
        await newer.ContinueAfterFailureAsync(Newer);
        (await database.ReadTokensAsync()).ShouldBeEmpty();
    }

    [Fact]
    public async Task Guard_that_times_out_while_waiting_fails_its_transaction()
    {
        await using var database = await CreateAsync(hasRow: true);
        await using var older = await database.BeginAsync();
        await database.Fence.GuardAsync(older.Transaction, Older);
        var connection = await driver.OpenWithShortTimeoutAsync($"{database.ConnectionString};Pooling=false");
        await using var newer = new Writer(connection, await connection.BeginTransactionAsync());

        await database.Fence.GuardAsync(newer.Transaction, Newer).WithTestTimeout().ShouldThrowAsync<DbException>();

        await newer.ContinueAfterFailureAsync(Newer);
        (await database.ReadTokensAsync()).ShouldBeEmpty();
    }

    [Theory]
    [MemberData(nameof(HasRow))]
    public async Task Duplicate_request_waits_for_a_pending_commit_and_finds_its_response(bool hasRow)
    {
        await using var database = await TestDatabase.CreateAsync(driver);
        if (hasRow)
            await database.ResponseStore.BeginAsync("key", new(5), Request, Day);
        await using var writer = await database.BeginAsync();
        await database.ResponseStore.KeepAsync(writer.Transaction, new AnswerToKeep("key", new(5), Request, Response, Day));

        var duplicate = database.ResponseStore.BeginAsync("key", new(6), Request, Day).AsTask();
        await database.WaitUntilBlockedAsync();
        await writer.CommitAsync();

        var record = await duplicate.WithTestTimeout();
        record.Answer!.Value.ToArray().ShouldBe(Response);
    }

    // On MySQL, the two waiting requests deadlock, and the store must recover from that.
    [Fact]
    public async Task Two_requests_that_wait_for_a_rolled_back_response_both_continue()
    {
        await using var database = await TestDatabase.CreateAsync(driver);
        await using var writer = await database.BeginAsync();
        await database.ResponseStore.KeepAsync(writer.Transaction, new AnswerToKeep("key", new(5), Request, Response, Day));
        var waitingRequests = Task.WhenAll(
            database.ResponseStore.BeginAsync("key", new(6), Request, Day).AsTask(),
            database.ResponseStore.BeginAsync("key", new(7), Request, Day).AsTask());
        await database.WaitUntilBlockedAsync(count: 2);

        await writer.RollbackAsync();

        var records = await waitingRequests.WithTestTimeout();
        records[1].Token.Value.ShouldBe(7);
    }

    [Fact]
    public async Task Cleanup_does_not_wait_for_open_transactions()
    {
        await using var database = await CreateAsync(hasRow: true);
        foreach (var name in (string[])["a", "z"])
            await database.GuardAsync(new TestLease(name, 1));
        foreach (var name in (string[])["a", "key", "z"])
            await database.ResponseStore.BeginAsync(name, new(5), Request, Day);

        // Make every row old enough to be removed, and then lock some of them. Only "a" and "z" remain unlocked in each table.
        await database.ExecuteAsync($"UPDATE lock_fence SET guarded_at = {driver.DaysAgo(3)}; UPDATE idempotent_answers SET ends_at = {driver.DaysAgo(1)}");
        await using var writer = await database.BeginAsync();
        await database.Fence.GuardAsync(
            writer.Transaction, new TestLease("order:42", 4, "open") { Parts = [new TestLease("order:42", 4, "open"), new TestLease("new", 1, "open")] });
        await database.ResponseStore.KeepAsync(writer.Transaction, new AnswerToKeep("key", new(5), Request, Response, Day));
        await using var connection = await database.OpenAsync();

        (await database.Fence.RemoveOldRowsAsync(connection, 2 * Day).WithTestTimeout()).ShouldBe(2);
        (await database.ResponseStore.RemoveOldRowsAsync().WithTestTimeout()).ShouldBe(2);

        await writer.CommitAsync();
        (await database.ReadFencesAsync()).ShouldBe(["new 1 open", "order:42 4 open"]);
        (await database.ResponseStore.FindAsync("key")).ShouldNotBeNull();
    }

    /// <summary>Creates a database with or without the fence row of a previous holder. Without it, the second transaction waits for an insert.</summary>
    private Task<TestDatabase> CreateAsync(bool hasRow) => hasRow ? TestDatabase.CreateWithFenceRowAsync(driver) : TestDatabase.CreateAsync(driver);
}
