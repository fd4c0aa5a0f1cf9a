using MediatR;
using Microsoft.Extensions.DependencyInjection;
using RedisLocking.MediatR.Tests.Transactions;

namespace RedisLocking.MediatR.Tests.Requests;

/// <summary>Tests unions that are sent directly or inside a wrapper.</summary>
[Tier.Unit]
public sealed class UnionRequestTests : IAsyncDisposable
{
    private readonly TestApp _app = FencedApp.Create();

    private string HeldLock => _app.Accessor.Lease?.Name.Value ?? "none";

    public ValueTask DisposeAsync() => _app.DisposeAsync();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Handler_of_a_union_runs_under_the_lock_of_its_case(bool usesAddLocking)
    {
        await using var app = new TestApp(usesAddLocking: usesAddLocking);
        app.Handle<Command, string>(_ => app.Accessor.Lease?.Name.Value ?? "none");
        await app.StartAsync();

        (await app.Sender.Send(new Command(new Deposit(7)))).ShouldBe("account:7");
        (await app.Sender.Send(new Command(new Operation(new Withdraw(8))))).ShouldBe("account:8");
        (await app.Sender.Send(new Command(new Report()))).ShouldBe("none");
        (await app.Sender.Send(default(Command))).ShouldBe("none");
    }

    [Fact]
    public async Task Union_has_a_conflict_while_the_lock_of_its_case_is_held()
    {
        _app.Handle<Command, string>(_ => "the handler has run");
        await using var held = await _app.Locks.Mutex("account:7").AcquireAsync(TimeSpan.Zero);

        await Should.ThrowAsync<LockConflictException>(_app.Sender.Send(new Command(new Deposit(7))));
    }

    [Fact]
    public async Task Union_uses_the_lock_of_a_class_that_derives_from_an_unlocked_case()
    {
        _app.Handle<OpenCommand, string>(_ => HeldLock);

        (await _app.Sender.Send(new OpenCommand(new LockedReport()))).ShouldBe("report");
    }

    [Fact]
    public async Task Stream_of_a_union_runs_under_the_lock_of_its_case()
    {
        _app.Stream<Export, string>((_, _) => AsyncEnumerable.Range(0, 1).Select(_ => HeldLock));

        (await _app.Sender.CreateStream(new Export(new Deposit(7))).ToListAsync()).ShouldBe(["account:7"]);
    }

    [Fact]
    public async Task Message_locks_run_a_union_under_the_lock_of_its_case() =>
        (await _app.Get<IMessageLocks>().RunAsync(new Operation(new Withdraw(7)), _ => Task.FromResult(HeldLock))).ShouldBe("account:7");

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Handler_that_sends_the_case_shares_its_lock(bool usesNewScope)
    {
        HandleBySendingCase(usesNewScope);
        await _app.StartAsync();
        await using var otherPermit = await _app.Locks.Semaphore("b", 2).AcquireAsync(TimeSpan.Zero);

        (await _app.Sender.Send(new Dispatched(new Plain("a", () => _app.ShouldBeHeldAsync("a"))))).ShouldBe("done");
        (await _app.Sender.Send(new Dispatched(new Permit("b", () => Task.CompletedTask)))).ShouldBe("done");

        await _app.ShouldBeFreeAsync("a");
    }

    [Fact]
    public async Task Handler_of_a_union_can_send_its_case_again_after_it_has_completed()
    {
        _app.Handle<Withdraw, string>(_ => HeldLock).Handle<Command, string>(async (_, token) =>
            $"{await _app.Sender.Send(new Withdraw(7), token)} {await _app.Sender.Send(new Withdraw(7), token)}");

        (await _app.Sender.Send(new Command(new Operation(new Withdraw(7))))).ShouldBe("account:7 account:7");
    }

    [Fact]
    public async Task Concurrent_sends_of_a_case_do_not_both_run_under_the_lease_of_the_union()
    {
        var firstCanComplete = new TaskCompletionSource<string>();
        _app.Handle<Withdraw, string>((_, _) => firstCanComplete.Task).Handle<Command, string>(async (_, token) =>
        {
            var first = _app.Sender.Send(new Withdraw(7), token);
            var second = _app.Sender.Send(new Withdraw(7), token);
            firstCanComplete.SetResult("done");
            await Should.ThrowAsync<LockHeldByFlowException>(second);
            return await first;
        });

        (await _app.Sender.Send(new Command(new Operation(new Withdraw(7))))).ShouldBe("done");
    }

    [Fact]
    public async Task Case_that_the_handler_does_not_await_holds_its_lock_until_it_completes()
    {
        var caseCanComplete = new TaskCompletionSource<string>();
        Task<string>? background = null;
        _app.Handle<Withdraw, string>((_, token) => caseCanComplete.Task.WaitAsync(token)).Handle<Command, string>(_ =>
        {
            background = _app.Sender.Send(new Withdraw(7));
            return "started";
        });

        await _app.Sender.Send(new Command(new Operation(new Withdraw(7))));
        await _app.ShouldBeHeldAsync("account:7");
        caseCanComplete.SetResult("done");

        (await background!).ShouldBe("done");
        await using var next = await _app.Locks.Mutex("account:7").AcquireAsync(TimeSpan.FromMinutes(1));
    }

    [Fact]
    public async Task Another_request_does_not_share_the_lease_of_a_union_without_ShareHeld()
    {
        _app.Handle<Withdraw, string>(_ => "done").Handle<Command, string>((_, token) => _app.Sender.Send(new Withdraw(7), token));

        await Should.ThrowAsync<LockHeldByFlowException>(_app.Sender.Send(new Command(new Deposit(7))));
    }

    [Fact]
    public async Task Sender_that_holds_the_lock_of_the_case_is_advised_to_set_ShareHeld_on_the_case()
    {
        _app.Handle<Command, string>(_ => "done");

        var failure = await Should.ThrowAsync<LockHeldByFlowException>(
            _app.Locks.Mutex("account:7").RunAsync((_, token) => _app.Sender.Send(new Command(new Deposit(7)), token)));

        failure.Message.ShouldContain($"To run request {typeof(Deposit).FullName} under that lease");
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Fenced_case_has_one_transaction_that_begins_when_it_is_sent(bool usesNewScope)
    {
        HandleBySendingCase(usesNewScope);

        await _app.Sender.Send(new Dispatched(new Fence("a", _app.CreateStep("write"))));

        _app.GetDatabase().Steps.ShouldBe("begin, guard a, write, commit");
    }

    [Fact]
    public async Task Startup_fails_when_a_case_without_a_handler_is_fenced_or_has_an_invalid_template()
    {
        _app.Handle<WithFencedCase, string>(_ => "").Handle<WithInvalidCase, string>(_ => "");

        var failure = await Should.ThrowAsync<InvalidOperationException>(_app.StartAsync);

        failure.Message.ShouldContain("WithFencedCase: its case Book is [Fenced], but has no handler");
        failure.Message.ShouldContain("Misspelled: {Acount} refers to 'Acount'");
    }

    [Fact]
    public async Task Notification_can_be_a_union_of_locked_requests()
    {
        _app.Services.AddSingleton<INotificationHandler<Requested>, IgnoreRequested>();

        await Should.NotThrowAsync(_app.StartAsync);
    }

    [Fact]
    public async Task Wrapper_of_a_union_holds_the_lock_of_the_case_after_it_has_sent_it()
    {
        _app.Handle<Withdraw, string>(_ => "done").Handle<Wrapper<Operation>, string>(async (wrapper, token) =>
        {
            await _app.Sender.Send(wrapper.Command.Value!, token);
            return HeldLock;
        });

        (await _app.Sender.Send(new Wrapper<Operation>(new Withdraw(7)))).ShouldBe("account:7");
    }

    [Fact]
    public async Task Union_with_its_own_attribute_does_not_use_the_lock_of_its_case_unless_it_sets_Inner()
    {
        _app.Handle<Ledger, string>(_ => HeldLock).Handle<Wrapper<Ledger>, string>(_ => HeldLock).Handle<WithInner, string>(_ => HeldLock);

        (await _app.Sender.Send(new Ledger(new Deposit(7)))).ShouldBe("ledger");
        (await _app.Sender.Send(new Wrapper<Ledger>(new Deposit(7)))).ShouldBe("ledger");
        (await _app.Sender.Send(new WithInner(new Deposit(7)))).ShouldBe("account:7");
    }

    [Fact]
    public async Task Wrapper_of_a_union_with_a_list_case_throws_instead_of_running_without_the_locks_of_its_elements()
    {
        _app.Handle<Wrapper<OneOrMany>, string>(_ => "the handler has run");

        var failure = await Should.ThrowAsync<InvalidOperationException>(() => _app.Sender.Send(new Wrapper<OneOrMany>(new[] { new Deposit(7) })));

        failure.Message.ShouldContain("sets Inner to a collection");
    }

    private void HandleBySendingCase(bool usesNewScope) => _app.Handle<Dispatched, string>(async (union, token) =>
    {
        await using var scope = _app.Get<IServiceScopeFactory>().CreateAsyncScope();
        var sender = usesNewScope ? scope.ServiceProvider.GetRequiredService<ISender>() : _app.Sender;
        return await sender.Send((Work)union.Value!, token);
    });

    private union Operation(Deposit, Withdraw);

    private union Command(Deposit, Operation, Report) : IRequest<string>;

    private union OpenCommand(Report, int) : IRequest<string>;

    private union Export(Deposit, Report) : IStreamRequest<string>;

    private union Dispatched(Plain, Permit, Fence) : IRequest<string>;

    private union WithFencedCase(Deposit, Book) : IRequest<string>;

    private union WithInvalidCase(Deposit, Misspelled) : IRequest<string>;

    private union Requested(Deposit, Withdraw) : INotification;

    private union OneOrMany(Deposit, Deposit[]);

    [Locked("ledger")]
    private union Ledger(Deposit, Report) : IRequest<string>;

    [Locked(Inner = "Value")]
    private union WithInner(Deposit, Report) : IRequest<string>;

    [Locked(Inner = nameof(Command))]
    private sealed record Wrapper<T>(T Command) : IRequest<string>;

    [Locked("account:{Account}")]
    private sealed record Deposit(int Account);

    [Locked("account:{Account}")]
    private sealed record Withdraw(int Account) : IRequest<string>;

    [Locked("room"), Fenced]
    private sealed record Book;

    [Locked("account:{Acount}")]
    private sealed record Misspelled(int Account);

    private record Report;

    [Locked("report")]
    private sealed record LockedReport : Report;

    private sealed class IgnoreRequested : INotificationHandler<Requested>
    {
        public Task Handle(Requested notification, CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
