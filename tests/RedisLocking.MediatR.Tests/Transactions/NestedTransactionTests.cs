using MediatR;
using Microsoft.Extensions.DependencyInjection;
using RedisLocking.TestSupport;

namespace RedisLocking.MediatR.Tests.Transactions;

/// <summary>Tests locked requests that are sent by a fenced handler.</summary>
[Tier.Unit]
public sealed class NestedTransactionTests : IAsyncDisposable
{
    private readonly TestApp _app = FencedApp.Create().Stream<Rows, int>((_, _) => AsyncEnumerable.Range(1, 2));

    private string Steps => _app.GetDatabase().Steps;

    public ValueTask DisposeAsync() => _app.DisposeAsync();

    [Theory]
    [InlineData(false, "commit")]
    [InlineData(true, "rollback")]
    public async Task Nested_locks_guard_the_transaction_once_and_are_held_until_it_ends(bool fails, string end)
    {
        _app.GetDatabase().Before[end] = () => Task.WhenAll(_app.ShouldBeHeldAsync("b"), _app.ShouldBeHeldAsync("c"), _app.ShouldBeHeldAsync("d"));

        var failure = await Record.ExceptionAsync(() => RunInTransactionAsync(async () =>
        {
            await SendAsync(new Plain("b", _app.CreateStep("1")));
            await SendAsync(new Fence("c", _app.CreateStep("2")));
            await SendAsync(new Fence("b", () => SendAsync(new Plain("c", _app.CreateStep("3")))));
            await SendAsync(new Pair("d", "b", _app.CreateStep("4")));
            await SendAsync(new SharingFence("a", _app.CreateStep("5")));
            if (fails)
                throw new FormatException();
        }));

        (failure?.GetType()).ShouldBe(fails ? typeof(FormatException) : null);
        Steps.ShouldBe($"begin, guard a, guard b, 1, guard c, 2, 3, guard d+b, 4, 5, {end}");
        await Task.WhenAll(_app.ShouldBeFreeAsync("b"), _app.ShouldBeFreeAsync("c"), _app.ShouldBeFreeAsync("d"));
    }

    [Fact]
    public Task A_handler_cannot_release_its_lock_before_the_commit() => RunInTransactionAsync(async () =>
    {
        await SendAsync(new Plain("b", () => _app.Accessor.Lease!.ReleaseAsync().AsTask()));
        await _app.ShouldBeHeldAsync("b");
    });

    [Fact]
    public async Task A_conflict_leaves_the_transaction_and_its_leases_usable()
    {
        await using var other = await _app.Locks.Mutex("c").AcquireAsync(TimeSpan.Zero);

        await RunInTransactionAsync(async () =>
        {
            await SendAsync(new Plain("b", _app.CreateStep("1")));
            await Should.ThrowAsync<LockConflictException>(SendAsync(new Pair("b", "c", _app.CreateStep("never"))));
            await SendAsync(new Plain("b", _app.CreateStep("2")));
        });

        Steps.ShouldBe("begin, guard a, guard b, 1, 2, commit");
        await _app.ShouldBeFreeAsync("b");
    }

    [Theory]
    [InlineData("guard b", typeof(LockUnavailableException))]
    [InlineData("write", typeof(InvalidOperationException))]
    public async Task A_swallowed_failure_of_a_guard_or_a_fenced_request_prevents_the_commit(string step, Type thrown)
    {
        _app.GetDatabase().FailOnce(step, new RecordedDatabaseException());

        await Should.ThrowAsync(RunInTransactionAsync(SendAndSwallowFailureAsync), thrown);

        Steps.ShouldEndWith($"{step}, rollback");
        await _app.ShouldBeFreeAsync("b");

        Task SendAndSwallowFailureAsync() => Record.ExceptionAsync(() => SendAsync(new Fence("b", _app.CreateStep("write")))).AsTask();
    }

    [Fact]
    public async Task Nested_lease_lost_after_its_request_completes_prevents_the_commit()
    {
        var lost = await Should.ThrowAsync<LockLostException>(RunInTransactionAsync(async () =>
        {
            await SendAsync(new ShortPlain("b", _app.CreateStep("write")));
            _app.Time.Advance(FencedApp.MaxHold);
        }));

        lost.Name.Value.ShouldBe("b");
        Steps.ShouldBe("begin, guard a, guard b, write, rollback");
    }

    [Fact]
    public async Task Parallel_nested_requests_run_one_at_a_time()
    {
        const int RequestCount = 20;

        await RunInTransactionAsync(() => Task.WhenAll(Enumerable.Range(0, RequestCount).Select(_ => Task.Run(ReadAndWriteAsync))));

        // Only the first request guards the locks, and no two requests interleave.
        var stepsOfLaterRequests = string.Concat(Enumerable.Repeat("read, write, ", RequestCount - 1));
        Steps.ShouldBe($"begin, guard a, guard b, read, guard c, write, {stepsOfLaterRequests}commit");

        Task ReadAndWriteAsync() => SendAsync(new Fence("b", async () =>
        {
            await _app.GetDatabase().StepAsync("read");
            await SendAsync(new Plain("c", _app.CreateStep("write")));
        }));
    }

    [Fact]
    public async Task The_commit_waits_for_a_request_that_was_not_awaited()
    {
        var resume = new TaskCompletionSource();
        Task? unawaited = null;

        var outer = RunInTransactionAsync(() =>
        {
            unawaited = SendAsync(new Plain("b", async () =>
            {
                await resume.Task;
                await _app.GetDatabase().StepAsync("late");
            }));
            return Task.CompletedTask;
        });
        await Eventually.BecomesTrueAsync(() => Steps.Contains("guard b"), "the nested request has started");
        resume.SetResult();
        await outer.WithTestTimeout();

        await unawaited!.WithTestTimeout();
        Steps.ShouldBe("begin, guard a, guard b, late, commit");
    }

    [Fact]
    public async Task Queued_nested_request_reuses_the_lease_of_a_sender_that_has_returned()
    {
        var resume = new TaskCompletionSource();
        Task? unawaited = null;

        var outer = RunInTransactionAsync(() => SendAsync(new Plain("b", () =>
        {
            var blocked = SendAsync(new Plain("c", () => resume.Task));
            var queued = SendAsync(new Plain("b", _app.CreateStep("late")));
            unawaited = Task.WhenAll(blocked, queued);
            return Task.CompletedTask;
        })));
        await Eventually.BecomesTrueAsync(() => unawaited is not null, "both requests are sent");
        resume.SetResult();
        await outer.WithTestTimeout();

        await unawaited!.WithTestTimeout();
        Steps.ShouldBe("begin, guard a, guard b, guard c, late, commit");
    }

    [Fact]
    public async Task Request_sent_during_the_commit_runs_in_a_separate_transaction_afterward()
    {
        var commitStarted = new TaskCompletionSource();
        var requestSent = new TaskCompletionSource();
        Task? late = null;
        _app.GetDatabase().Before["commit"] = () =>
        {
            commitStarted.TrySetResult();
            return requestSent.Task;
        };

        await RunInTransactionAsync(async () =>
        {
            await SendAsync(new Plain("b", _app.CreateStep("1")));
            late = Task.Run(async () =>
            {
                await commitStarted.Task;
                var sent = SendAsync(new Fence("b", _app.CreateStep("2")));
                requestSent.SetResult();
                await sent;
            });
        });

        await late!.WithTestTimeout();
        Steps.ShouldBe("begin, guard a, guard b, 1, commit, begin, guard b, 2, commit");
    }

    [Fact]
    public async Task Request_in_another_scope_does_not_join_the_transaction()
    {
        await using var scope = _app.Get<IServiceScopeFactory>().CreateAsyncScope();
        var otherSender = scope.ServiceProvider.GetRequiredService<ISender>();

        await RunInTransactionAsync(async () =>
        {
            await otherSender.Send(new Plain("b", _app.CreateStep("1")));
            await otherSender.Send(new Fence("b", _app.CreateStep("2")));
            await otherSender.CreateStream(new Rows()).ToListAsync();
            await Task.WhenAll(_app.ShouldBeFreeAsync("b"), _app.ShouldBeFreeAsync("rows"));
            await Should.ThrowAsync<LockHeldByFlowException>(otherSender.Send(new SharingFence("a", _app.CreateStep("never"))));
        });

        Steps.ShouldBe("begin, guard a, 1, begin, guard b, 2, commit, commit");
    }

    [Fact]
    public async Task Request_for_another_database_guards_both_transactions_and_holds_its_lock_until_both_end()
    {
        _app.GetDatabase().Before["commit"] = () => Task.WhenAll(_app.ShouldBeHeldAsync("b"), _app.ShouldBeHeldAsync("c"));

        await RunInTransactionAsync(() => SendAsync(new Audit("b", () => SendAsync(new Fence("c", _app.CreateStep("write"))))));

        Steps.ShouldBe("begin, guard a, guard b, audit begin, audit guard b, guard c, audit guard c, write, audit commit, commit");
    }

    [Fact]
    public async Task Nested_read_locks_and_permits_do_not_guard_the_transaction()
    {
        await RunInTransactionAsync(async () =>
        {
            // Each iteration uses both permits, so the next one succeeds only if they're available again.
            for (var count = 0; count < 3; count++)
                await SendAsync(new Permit("mail", () => SendAsync(new Permit("mail", () => SendAsync(new Read("b", () => Task.CompletedTask))))));
            await SendAsync(new Write("b", _app.CreateStep("write after read")));
            await SendAsync(new Write("c", _app.CreateStep("write")));
            await SendAsync(new Read("c", _app.CreateStep("read")));
        });

        Steps.ShouldBe("begin, guard a, guard b, write after read, guard c, write, read, commit");
    }

    [Fact]
    public async Task Nested_stream_guards_the_transaction_and_can_hold_its_lock_beyond_the_commit()
    {
        IAsyncEnumerator<int>? rows = null;

        await RunInTransactionAsync(async () =>
        {
            await foreach (var row in _app.Sender.CreateStream(new Rows()))
                await SendAsync(new Plain("b", _app.CreateStep($"{row}")));
            await _app.ShouldBeHeldAsync("rows");
            rows = _app.Sender.CreateStream(new Rows()).GetAsyncEnumerator();
            await rows.MoveNextAsync();
        });

        Steps.ShouldBe("begin, guard a, guard rows, guard b, 1, 2, commit");
        await _app.ShouldBeHeldAsync("rows");
        await rows!.DisposeAsync();
        await _app.ShouldBeFreeAsync("rows");
    }

    private Task<string> RunInTransactionAsync(Func<Task> handler) => SendAsync(new Fence("a", handler));

    private Task<string> SendAsync(Work request) => _app.Sender.Send(request).WithTestTimeout();

    [Locked("rows")]
    private sealed record Rows : IStreamRequest<int>;
}
