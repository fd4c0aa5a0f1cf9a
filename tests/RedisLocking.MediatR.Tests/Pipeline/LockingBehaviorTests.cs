using MediatR;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using RedisLocking.TestSupport;

namespace RedisLocking.MediatR.Tests.Pipeline;

[Tier.Unit]
public sealed class LockingBehaviorTests : IAsyncDisposable
{
    private readonly TestApp _app = new();

    public ValueTask DisposeAsync() => _app.DisposeAsync();

    [Fact]
    public async Task The_handler_runs_under_the_lock_and_gets_the_lease()
    {
        _app.Handle<Pay, ILockLease?>(async (_, _) =>
        {
            await _app.ShouldBeHeldAsync("order:42");
            return _app.Accessor.Lease;
        });

        var lease = await _app.Sender.Send(new Pay(42));

        lease.ShouldNotBeNull().Name.ShouldBe("order:42");
        _app.Accessor.Lease.ShouldBeNull();
        await _app.ShouldBeFreeAsync("order:42");
    }

    [Fact]
    public async Task A_request_without_a_response_runs_under_its_lock()
    {
        var handler = new CloseHandler(_app);
        _app.Services.AddSingleton<IRequestHandler<Close>>(handler);

        await _app.Sender.Send(new Close(42));

        handler.WasHeld.ShouldBeTrue();
        await _app.ShouldBeFreeAsync("order:42");
    }

    [Fact]
    public async Task Lock_is_released_when_the_handler_throws()
    {
        _app.Handle<Pay, ILockLease?>((_, _) => throw new InvalidDataException("no"));

        await Should.ThrowAsync<InvalidDataException>(_app.Sender.Send(new Pay(42)));

        await _app.ShouldBeFreeAsync("order:42");
    }

    [Fact]
    public async Task Request_throws_a_conflict_without_running_when_the_lock_is_held()
    {
        _app.Services.Configure<LockPolicies>(policies => policies.Default = new LockPolicy { RetryAfter = TimeSpan.FromSeconds(3) });
        _app.Handle<Pay, ILockLease?>((_, _) => throw new InvalidDataException("It ran."));
        await using var held = await _app.Locks.Mutex("order:42").TryAcquireAsync();

        var conflict = await Should.ThrowAsync<LockConflictException>(_app.Sender.Send(new Pay(42)));

        conflict.Name.ShouldBe("order:42");
        conflict.RetryAfter.ShouldBe(TimeSpan.FromSeconds(3));
    }

    [Fact]
    public async Task Conflict_logs_the_lock_name_only_at_the_Debug_level()
    {
        List<string> log = [];
        _app.Services.AddSingleton<ILoggerFactory>(new ListLoggerFactory(log));
        _app.Handle<Pay, ILockLease?>(_ => null);
        await using var held = await _app.Locks.Mutex("order:42").TryAcquireAsync();
        log.Clear();

        await Should.ThrowAsync<LockConflictException>(_app.Sender.Send(new Pay(42)));

        log.Where(line => line.StartsWith("RedisLocking.MediatR", StringComparison.Ordinal))
            .ShouldBe([$"RedisLocking.MediatR Debug 10: Request {typeof(Pay).FullName} was rejected because another caller holds its lock 'order:42'"]);
    }

    [Fact]
    public async Task Exactly_one_concurrent_request_runs_and_the_others_throw_a_conflict()
    {
        const int RequestCount = 50;
        var handled = 0;
        var decided = 0;
        var allDecided = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _app.Handle<Pay, ILockLease?>(async (_, _) =>
        {
            Interlocked.Increment(ref handled);
            OnDecided();
            await allDecided.Task;
            return null;
        });

        var results = await Task.WhenAll(Enumerable.Range(0, RequestCount).Select(_ => Task.Run(TrySendAsync))).WithTestTimeout();

        results.Count(succeeded => succeeded).ShouldBe(1);
        handled.ShouldBe(1);
        await _app.ShouldBeFreeAsync("order:42");

        async Task<bool> TrySendAsync()
        {
            try
            {
                await _app.Sender.Send(new Pay(42));
                return true;
            }
            catch (LockConflictException)
            {
                OnDecided();
                return false;
            }
        }

        // A handler keeps its lock until every request has either started or failed.
        void OnDecided()
        {
            if (Interlocked.Increment(ref decided) == RequestCount)
                allDecided.SetResult();
        }
    }

    [Fact]
    public async Task Named_policy_specifies_how_long_a_request_waits()
    {
        _app.Services.Configure<LockPolicies>(policies => policies.Add("patient", new LockPolicy { Wait = TimeSpan.FromSeconds(10) }));
        _app.Handle<PayWithWait, string>(_ => "paid");
        await using var held = await _app.Locks.Mutex("order:42").AcquireAsync(TimeSpan.Zero);

        var sent = _app.Sender.Send(new PayWithWait(42));
        _app.Time.Advance(TimeSpan.FromSeconds(9)); // Just less than the policy's wait.
        sent.IsCompleted.ShouldBeFalse();
        await held.ReleaseAsync();

        (await sent).ShouldBe("paid");
    }

    [Fact]
    public async Task Canceled_request_does_not_acquire_the_lock_later()
    {
        _app.Services.Configure<LockPolicies>(policies => policies.Add("patient", new LockPolicy { Wait = Timeout.InfiniteTimeSpan }));
        _app.Handle<PayWithWait, string>(_ => "paid");
        var held = await _app.Locks.Mutex("order:42").AcquireAsync(TimeSpan.Zero);
        using var cancellation = new CancellationTokenSource();
        var sent = _app.Sender.Send(new PayWithWait(42), cancellation.Token);

        await cancellation.CancelAsync();

        await Should.ThrowAsync<OperationCanceledException>(sent);
        await held.ReleaseAsync();
        await _app.ShouldBeFreeAsync("order:42");
    }

    [Fact]
    public async Task Multiple_locks_are_held_together_with_separate_leases()
    {
        _app.Handle<Transfer, string>(async (_, _) =>
        {
            await _app.ShouldBeHeldAsync("account:1");
            await _app.ShouldBeHeldAsync("account:2");
            return $"{_app.Accessor.Lease!.Name} {_app.Accessor.Find("account:1")!.Name} {_app.Accessor.Find("account:2")!.Name}";
        });

        (await _app.Sender.Send(new Transfer(2, 1))).ShouldBe("account:2 account:1 account:2");
        await _app.ShouldBeFreeAsync("account:1");
        await _app.ShouldBeFreeAsync("account:2");
    }

    [Fact]
    public async Task Templates_that_produce_the_same_name_acquire_one_lock()
    {
        _app.Handle<Transfer, string>(_ => _app.Accessor.Lease!.Name.Value);

        (await _app.Sender.Send(new Transfer(1, 1))).ShouldBe("account:1");
    }

    [Fact]
    public async Task ILockedRequest_supplies_the_lock_name()
    {
        _app.Handle<NamedLockRequest, string>(_ => _app.Accessor.Lease!.Name.Value);

        (await _app.Sender.Send(new NamedLockRequest("any:thing"))).ShouldBe("any:thing");
    }

    [Fact]
    public async Task Request_without_a_lock_passes_through()
    {
        _app.Handle<Plain, ILockLease?>((_, _) => Task.FromResult(_app.Accessor.Lease));

        (await _app.Sender.Send(new Plain())).ShouldBeNull();
    }

    [Fact]
    public async Task Invalid_placeholder_value_throws_before_the_handler_runs_if_AcceptAnyValue_is_disabled()
    {
        await using var app = new TestApp();
        app.Services.Configure<LockPolicies>(policies => policies.AcceptAnyValue = false);
        app.Handle<Register, string>(_ => throw new InvalidDataException("It ran."));

        var exception = await Should.ThrowAsync<LockTemplateValueException>(app.Sender.Send(new Register("a\0b")));

        exception.Message.ShouldBe($"The value of {{UserName|trim|lower}} in request {typeof(Register).FullName} contains a control character.");
    }

    [Locked("order:{Id}")]
    private sealed record Pay(int Id) : IRequest<ILockLease?>;

    [Locked("order:{Id}", Policy = "patient")]
    private sealed record PayWithWait(int Id) : IRequest<string>;

    [Locked("order:{Id}")]
    private sealed record Close(int Id) : IRequest;

    [Locked("account:{From}", "account:{To}")]
    private sealed record Transfer(int From, int To) : IRequest<string>;

    [Locked("register:{UserName|trim|lower}")]
    private sealed record Register(string UserName) : IRequest<string>;

    private sealed record NamedLockRequest(LockName LockName) : IRequest<string>, ILockedRequest;

    private sealed record Plain : IRequest<ILockLease?>;

    private sealed class CloseHandler(TestApp app) : IRequestHandler<Close>
    {
        public bool WasHeld { get; private set; }

        public async Task Handle(Close request, CancellationToken cancellationToken)
        {
            await app.ShouldBeHeldAsync($"order:{request.Id}");
            WasHeld = true;
        }
    }
}
