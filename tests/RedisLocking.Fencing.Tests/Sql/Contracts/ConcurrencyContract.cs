using System.Data.Common;
using RedisLocking.TestSupport;

namespace RedisLocking.Fencing.Tests.Sql;

/// <summary>Tests two concurrent transactions of one lock, where the second waits until the first has ended.</summary>
public abstract class ConcurrencyContract(Driver driver)
{
    private static readonly TestLease Older = new("order:42", 3), Newer = new("order:42", 4);
    private static readonly byte[] Request = [1], Answer = [2];
    private static readonly TimeSpan Day = TimeSpan.FromDays(1);

    public static TheoryData<bool> HasARow => [true, false];

    [Theory]
    [MemberData(nameof(HasARow))]
    public async Task A_newer_holder_waits_for_an_older_one_and_sees_what_it_wrote(bool hasRow)
    {
        await using var database = await CreateAsync(hasRow);
        await using var older = await database.BeginAsync();
        await using var newer = await database.BeginAsync();
        await database.Fence.GuardAsync(older.Transaction, Older).WithPatience();

        var guarded = database.Fence.GuardAsync(newer.Transaction, Newer);
        await database.UntilWaitingAsync();
        await older.WriteAsync(Older);
        await older.CommitAsync();
        await guarded.WithPatience();

        (await newer.CountAsync()).ShouldBe(1);
        await newer.WriteAsync(Newer);
        await newer.CommitAsync();
        (await database.TokensAsync()).ShouldBe([3, 4]);
    }

    [Theory]
    [MemberData(nameof(HasARow))]
    public async Task An_older_holder_waits_for_a_newer_one_and_is_refused(bool hasRow)
    {
        await using var database = await CreateAsync(hasRow);
        await using var older = await database.BeginAsync();
        await using var newer = await database.BeginAsync();
        await database.Fence.GuardAsync(newer.Transaction, Newer).WithPatience();

        var guarded = database.Fence.GuardAsync(older.Transaction, Older);
        await database.UntilWaitingAsync();
        await newer.WriteAsync(Newer);
        await newer.CommitAsync();

        await guarded.WithPatience().ShouldThrowAsync<LockLostException>();
        (await database.TokensAsync()).ShouldBe([4]);
    }

    [Theory]
    [MemberData(nameof(HasARow))]
    public async Task An_older_holder_passes_when_the_newer_one_rolls_back(bool hasRow)
    {
        await using var database = await CreateAsync(hasRow);
        await using var older = await database.BeginAsync();
        await using var newer = await database.BeginAsync();
        await database.Fence.GuardAsync(newer.Transaction, Newer).WithPatience();

        var guarded = database.Fence.GuardAsync(older.Transaction, Older);
        await database.UntilWaitingAsync();
        await newer.RollbackAsync();
        await guarded.WithPatience();

        await older.WriteAsync(Older);
        await older.CommitAsync();
        (await database.TokensAsync()).ShouldBe([3]);
    }

    [Fact]
    public async Task Of_two_leases_with_one_token_the_second_to_come_is_refused()
    {
        await using var database = await CreateAsync(hasRow: false);
        await using var first = await database.BeginAsync();
        await using var second = await database.BeginAsync();
        await database.Fence.GuardAsync(first.Transaction, new TestLease("order:42", 5)).WithPatience();

        var guarded = database.Fence.GuardAsync(second.Transaction, new TestLease("order:42", 5));
        await database.UntilWaitingAsync();
        await first.CommitAsync();

        await guarded.WithPatience().ShouldThrowAsync<LockLostException>();
    }

    [Fact]
    public async Task Transactions_of_other_locks_do_not_wait()
    {
        await using var database = await CreateAsync(hasRow: true);
        await using var open = await database.BeginAsync();
        await database.Fence.GuardAsync(open.Transaction, new TestLease("order:44", 1)).WithPatience();
        await database.Answers.KeepAsync(open.Transaction, new AnswerToKeep("key:2", new(1), Request, Answer, Day)).WithPatience();

        foreach (var name in (string[])["order:42", "order:43", "order:45", "key:1", "key:3"])
        {
            await database.WriteAsync(new TestLease(name, 9));
            await database.Answers.BeginAsync(name, new(9), Request, Day).WithPatience();
        }

        (await database.CountAsync("writes")).ShouldBe(5);
    }

    [Fact]
    public async Task A_lease_of_several_locks_sees_what_was_committed_while_it_waited_for_the_last()
    {
        await using var database = await CreateAsync(hasRow: true);
        await using var older = await database.BeginAsync();
        await using var newer = await database.BeginAsync();
        await database.Fence.GuardAsync(older.Transaction, Older).WithPatience();

        var guarded = database.Fence.GuardAsync(newer.Transaction, new TestLease("order:42", 4) { Parts = [Newer, new TestLease("account:a", 1)] });
        await database.UntilWaitingAsync();
        await older.WriteAsync(Older);
        await older.CommitAsync();
        await guarded.WithPatience();

        (await newer.CountAsync()).ShouldBe(1);
    }

    [Fact]
    public async Task A_guard_that_is_cancelled_while_it_waits_dooms_its_transaction()
    {
        await using var database = await CreateAsync(hasRow: true);
        await using var older = await database.BeginAsync();
        await using var newer = await database.BeginAsync();
        await database.Fence.GuardAsync(older.Transaction, Older);
        using var stop = new CancellationTokenSource();
        var guarded = database.Fence.GuardAsync(newer.Transaction, Newer, stop.Token);
        await database.UntilWaitingAsync();

        await stop.CancelAsync();

        await guarded.WithPatience().ShouldThrowAsync<OperationCanceledException>();
        await newer.GoOnRegardlessAsync(Newer);
        (await database.TokensAsync()).ShouldBeEmpty();
    }

    [Fact]
    public async Task A_guard_whose_wait_times_out_dooms_its_transaction()
    {
        await using var database = await CreateAsync(hasRow: true);
        await using var older = await database.BeginAsync();
        await database.Fence.GuardAsync(older.Transaction, Older);
        var connection = await driver.OpenImpatientAsync($"{database.ConnectionString};Pooling=false");
        await using var newer = new Writer(connection, await connection.BeginTransactionAsync());

        await database.Fence.GuardAsync(newer.Transaction, Newer).WithPatience().ShouldThrowAsync<DbException>();

        await newer.GoOnRegardlessAsync(Newer);
        (await database.TokensAsync()).ShouldBeEmpty();
    }

    [Theory]
    [MemberData(nameof(HasARow))]
    public async Task The_next_request_waits_for_a_commit_that_is_under_way_and_finds_its_answer(bool hasRow)
    {
        await using var database = await TestDatabase.CreateAsync(driver);
        if (hasRow)
            await database.Answers.BeginAsync("key", new(5), Request, Day);
        await using var writer = await database.BeginAsync();
        await database.Answers.KeepAsync(writer.Transaction, new AnswerToKeep("key", new(5), Request, Answer, Day));

        var next = database.Answers.BeginAsync("key", new(6), Request, Day).AsTask();
        await database.UntilWaitingAsync();
        await writer.CommitAsync();

        (await next.WithPatience()).Answer!.Value.ToArray().ShouldBe(Answer);
    }

    // On MySQL, the two waiting requests deadlock.
    [Fact]
    public async Task Two_requests_that_wait_for_an_answer_that_is_rolled_back_both_go_on()
    {
        await using var database = await TestDatabase.CreateAsync(driver);
        await using var writer = await database.BeginAsync();
        await database.Answers.KeepAsync(writer.Transaction, new AnswerToKeep("key", new(5), Request, Answer, Day));
        var next = Task.WhenAll(
            database.Answers.BeginAsync("key", new(6), Request, Day).AsTask(), database.Answers.BeginAsync("key", new(7), Request, Day).AsTask());
        await database.UntilWaitingAsync(2);

        await writer.RollbackAsync();

        (await next.WithPatience())[1].Token.Value.ShouldBe(7);
    }

    [Fact]
    public async Task Old_rows_are_removed_without_a_wait_for_open_transactions()
    {
        await using var database = await CreateAsync(hasRow: true);
        foreach (var name in (string[])["a", "z"])
            await database.GuardAsync(new TestLease(name, 1));
        foreach (var name in (string[])["a", "key", "z"])
            await database.Answers.BeginAsync(name, new(5), Request, Day);
        await database.ExecuteAsync($"UPDATE lock_fence SET guarded_at = {driver.DaysAgo(3)}; UPDATE idempotent_answers SET ends_at = {driver.DaysAgo(1)}");
        await using var writer = await database.BeginAsync();
        await database.Fence.GuardAsync(
            writer.Transaction, new TestLease("order:42", 4, "open") { Parts = [new TestLease("order:42", 4, "open"), new TestLease("new", 1, "open")] });
        await database.Answers.KeepAsync(writer.Transaction, new AnswerToKeep("key", new(5), Request, Answer, Day));
        await using var connection = await database.OpenAsync();

        (await database.Fence.RemoveOldRowsAsync(connection, 2 * Day).WithPatience()).ShouldBe(2);
        (await database.Answers.RemoveOldRowsAsync().WithPatience()).ShouldBe(2);

        await writer.CommitAsync();
        (await database.FencesAsync()).ShouldBe(["new 1 open", "order:42 4 open"]);
        (await database.Answers.FindAsync("key")).ShouldNotBeNull();
    }

    /// <summary>Creates a database with or without the fence row of a previous holder. Without it, the second transaction waits for an insert.</summary>
    private Task<TestDatabase> CreateAsync(bool hasRow) => hasRow ? TestDatabase.CreateUsedAsync(driver) : TestDatabase.CreateAsync(driver);
}
