using System.Threading.Channels;
using MediatR;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using RedisLocking.MediatR.Tests.Transactions;
using RedisLocking.TestSupport;

namespace RedisLocking.MediatR.Tests.Pipeline;

/// <summary>Tests handlers that are still running when <c>Send</c> completes, because a behavior has stopped waiting for them.</summary>
[Tier.Unit]
public sealed class AbandonedHandlerTests : IAsyncDisposable
{
    private const int HandlerOutlivedLock = 8;
    private const int HandlerStartedAfterRelease = 9;

    private readonly RecordedLog _log = new(LogLevel.Warning);
    private readonly Script _script = new();
    private readonly TaskCompletionSource _slowCall = new();
    private TestApp _app = null!;
    private CancellationToken _handlerToken;

    public enum Setup
    {
        Default,
        AddLockingFirst,
    }

    public async ValueTask DisposeAsync()
    {
        _slowCall.TrySetResult();
        await _app.DisposeAsync();
        _log.Dispose();
    }

    [Theory]
    [InlineData(Setup.Default)]
    [InlineData(Setup.AddLockingFirst)]
    public async Task Retry_after_a_timeout_conflicts_until_the_first_handler_completes(Setup setup)
    {
        Start(setup: setup);

        await Should.ThrowAsync<TimeoutException>(SendAsync(new Slow("a")));

        await Should.ThrowAsync<LockConflictException>(SendAsync(new Slow("a")));
        await CompleteHandlerAsync("a");
        _log.Lines.ShouldBeEmpty();
    }

    [Fact]
    public async Task Lock_is_free_after_Send_if_the_handler_stops_when_it_is_canceled()
    {
        Start();
        using var sender = new CancellationTokenSource();
        _script.Behave = next =>
        {
            // Callbacks run in reverse order, so the behavior returns before the handler stops.
            var call = next();
            _handlerToken.Register(_slowCall.SetCanceled);
            return call.WaitAsync(_handlerToken);
        };
        var send = _app.Sender.Send(new Slow("a"), sender.Token);

        await sender.CancelAsync();

        await Should.ThrowAsync<OperationCanceledException>(send);
        await _app.ShouldBeFreeAsync("a");
    }

    [Fact]
    public async Task Lock_is_held_for_a_handler_that_ignores_its_cancellation()
    {
        Start();
        using var sender = new CancellationTokenSource();
        _script.Behave = async next =>
        {
            await _script.RunInBackgroundAsync(next);
            await sender.CancelAsync();
        };

        await _app.Sender.Send(new Slow("a"), sender.Token).WithTestTimeout();

        await CompleteHandlerAsync("a");
    }

    [Fact]
    public async Task Lock_is_released_if_the_abandoned_handler_throws()
    {
        Start();
        await Should.ThrowAsync<TimeoutException>(SendAsync(new Slow("a")));

        _slowCall.SetException(new IOException());

        await Should.ThrowAsync<IOException>(_script.Abandoned!);
        await WaitUntilFreeAsync("a");
    }

    [Theory]
    [InlineData(Setup.Default)]
    [InlineData(Setup.AddLockingFirst)]
    public async Task Handler_is_canceled_one_ttl_after_a_failed_Send_and_holds_its_lock_until_it_completes(Setup setup)
    {
        Start(setup: setup);
        await Should.ThrowAsync<TimeoutException>(SendAsync(new Slow("a")));

        _app.Time.Advance(Slow.Ttl - TimeSpan.FromMilliseconds(1));
        _handlerToken.IsCancellationRequested.ShouldBeFalse();
        _app.Time.Advance(TimeSpan.FromMilliseconds(1));
        await _handlerToken.WaitForCancellationAsync();

        _app.Time.Advance(Slow.Ttl * 3);
        await Should.ThrowAsync<LockConflictException>(SendAsync(new Slow("a")));
        await CompleteHandlerAsync("a");
        _log.Lines.ShouldBeEmpty();
    }

    [Fact]
    public async Task Hung_handler_that_observes_its_cancellation_releases_its_lock_after_one_ttl()
    {
        Start();
        await Should.ThrowAsync<TimeoutException>(SendAsync(new Slow("a")));
        _handlerToken.Register(_slowCall.SetCanceled);

        _app.Time.Advance(Slow.Ttl);

        await WaitUntilFreeAsync("a");
        _script.Abandoned!.IsCompletedSuccessfully.ShouldBeFalse();
    }

    [Fact]
    public async Task Abandoned_handler_is_canceled_if_its_lease_is_lost()
    {
        Start();
        _script.Behave = _script.RunInBackgroundAsync;
        await SendAsync(new Slow("a"));

        await _app.Get<ILockAdministration>().ForceReleaseAsync("a", CancellationToken.None);

        await _handlerToken.WaitForCancellationAsync();
        _script.Abandoned!.IsCompleted.ShouldBeFalse();
    }

    [Fact]
    public async Task Behavior_before_AddLocking_leaves_the_lock_held_beyond_the_ttl_without_a_warning()
    {
        Start(configuration => configuration.AddOpenBehavior(typeof(Scripted<,>)).AddLocking());
        await Should.ThrowAsync<TimeoutException>(SendAsync(new Slow("a")));

        _app.Time.Advance(Slow.Ttl * 3);

        await CompleteHandlerAsync("a");
        _log.Lines.ShouldBeEmpty();
    }

    [Theory]
    [InlineData(Setup.Default)]
    [InlineData(Setup.AddLockingFirst)]
    public async Task Inner_behavior_commits_under_the_lock_after_the_abandoned_handler(Setup setup)
    {
        Start(configuration => configuration.AddOpenBehavior(typeof(Scripted<,>)).AddOpenBehavior(typeof(Committing<,>)), setup);
        var commit = new TaskCompletionSource();
        _script.Commit = commit.Task;
        await Should.ThrowAsync<TimeoutException>(SendAsync(new Plain("a", () => Task.CompletedTask)));

        await _app.ShouldBeHeldAsync("a");
        commit.SetResult();

        await WaitUntilFreeAsync("a");
    }

    [Fact]
    public async Task Lock_is_held_until_every_abandoned_attempt_of_a_retry_completes()
    {
        Start();
        var attempts = 0;
        _script.Behave = next =>
        {
            _script.Abandoned = next();
            return next();
        };

        await SendAsync(new Plain("a", () => ++attempts == 1 ? _slowCall.Task : Task.CompletedTask));

        await CompleteHandlerAsync("a");
    }

    [Fact]
    public async Task Background_handler_holds_the_lock_beyond_the_ttl_and_is_not_canceled_with_its_sender()
    {
        Start();
        _script.Behave = _script.RunInBackgroundAsync;
        using var sender = new CancellationTokenSource();

        await _app.Sender.Send(new Slow("a"), sender.Token).WithTestTimeout();
        await sender.CancelAsync();
        _app.Time.Advance(Slow.Ttl * 3);

        _handlerToken.IsCancellationRequested.ShouldBeFalse();
        await CompleteHandlerAsync("a");
        _log.Lines.ShouldBeEmpty();
    }

    [Theory]
    [InlineData(Setup.Default, true)]
    [InlineData(Setup.Default, false)]
    [InlineData(Setup.AddLockingFirst, true)]
    [InlineData(Setup.AddLockingFirst, false)]
    public async Task Handler_that_would_start_after_the_release_throws_and_logs_an_error(Setup setup, bool keepsAsyncFlow)
    {
        Start(setup: setup);
        var queue = Channel.CreateUnbounded<Func<Task>>();
        _script.Behave = next => queue.Writer.WriteAsync(keepsAsyncFlow ? BindToFlow(ExecutionContext.Capture()!, next) : next).AsTask();
        var runs = 0;

        await SendAsync(new Plain("a", () => Task.FromResult(runs++)));
        var work = await queue.Reader.ReadAsync();

        (await Should.ThrowAsync<InvalidOperationException>(work)).Message.ShouldContain("call cfg.AddLocking() after it");
        runs.ShouldBe(0);
        _log.CountEvent(HandlerStartedAfterRelease).ShouldBe(1);
    }

    [Theory]
    [InlineData(Setup.Default, false)]
    [InlineData(Setup.Default, true)]
    [InlineData(Setup.AddLockingFirst, false)]
    [InlineData(Setup.AddLockingFirst, true)]
    public async Task Behavior_that_waits_for_a_worker_with_the_async_flow_of_a_previous_request_logs_no_warning(Setup setup, bool reusesRequest)
    {
        Start(setup: setup);
        ExecutionContext? flowOfWorker = null;
        _script.Behave = next =>
        {
            flowOfWorker ??= ExecutionContext.Capture()!;
            return BindToFlow(flowOfWorker, next)();
        };
        var first = new Plain("a", () => _app.ShouldBeHeldAsync("a"));

        await SendAsync(first);
        await SendAsync(reusesRequest ? first : first with { });

        _log.Lines.ShouldBeEmpty();
    }

    [Fact]
    public async Task Queued_handler_runs_under_the_lock_if_its_behavior_precedes_AddLocking()
    {
        Start(configuration => configuration.AddOpenBehavior(typeof(Scripted<,>)).AddLocking());
        var queue = Channel.CreateUnbounded<Func<Task>>();
        _script.Behave = next => queue.Writer.WriteAsync(next).AsTask();

        await SendAsync(new Plain("a", () => _app.ShouldBeHeldAsync("a")));
        var work = await queue.Reader.ReadAsync();
        await work();

        _log.Lines.ShouldBeEmpty();
    }

    [Fact]
    public async Task Hedged_attempt_before_AddLocking_runs_under_its_own_permit_after_the_other_attempt_has_completed()
    {
        Start(configuration => configuration.AddOpenBehavior(typeof(Scripted<,>)).AddLocking().AddOpenBehavior(typeof(Scripted<,>)));
        var runs = 0;
        _script.Behave = async acquire =>
        {
            _script.Behave = async next =>
            {
                await _slowCall.Task;
                await next();
            };
            var first = acquire();
            _script.Behave = next => next();
            await acquire();
            _slowCall.SetResult();
            await first;
        };

        await SendAsync(new Permit("a", () => Task.FromResult(runs++)));

        runs.ShouldBe(2);
        _log.Lines.ShouldBeEmpty();
    }

    [Fact]
    public async Task Abandoned_handler_can_share_its_lease_with_a_nested_request()
    {
        Start();
        await Should.ThrowAsync<TimeoutException>(SendAsync(new Plain("a", async () =>
        {
            await _slowCall.Task;
            _script.Behave = next => next();
            await _app.Sender.Send(new Sharing("a", () => Task.CompletedTask));
        })));

        await CompleteHandlerAsync("a");
    }

    [Fact]
    public async Task Sender_holds_a_shared_lock_until_its_abandoned_nested_handler_completes()
    {
        Start();
        _script.AwaitFirstRequest();

        await SendAsync(new Plain("a", () => Should.ThrowAsync<TimeoutException>(_app.Sender.Send(new Sharing("a", () => _slowCall.Task)))));

        await CompleteHandlerAsync("a");
        _log.Lines.ShouldBeEmpty();
    }

    [Fact]
    public async Task Releasing_an_application_lease_under_an_abandoned_handler_logs_a_warning()
    {
        Start();

        await _app.Locks.Mutex("a").RunAsync(TimeSpan.Zero, (_, _) => Should.ThrowAsync<TimeoutException>(SendAsync(new Sharing("a", () => _slowCall.Task))));

        await _app.ShouldBeFreeAsync("a");
        await Eventually.BecomesTrueAsync(() => _log.CountEvent(HandlerOutlivedLock) == 1, "the warning is logged");
    }

    [Fact]
    public async Task Fenced_request_rolls_back_at_the_timeout_and_holds_its_lock()
    {
        Start();

        await Should.ThrowAsync<TimeoutException>(SendAsync(new Fence("a", () => _slowCall.Task)));

        _app.GetDatabase().Steps.ShouldBe("begin, guard a, rollback");
        await CompleteHandlerAsync("a");
    }

    [Fact]
    public async Task Fenced_sender_continues_and_commits_without_waiting_for_an_abandoned_nested_handler()
    {
        Start();
        _script.AwaitFirstRequest();

        await SendAsync(new Fence("a", async () =>
        {
            await Should.ThrowAsync<TimeoutException>(_app.Sender.Send(new Plain("b", () => _slowCall.Task)));
            await _app.Sender.Send(new Plain("c", () => Task.CompletedTask));
        }));

        _app.GetDatabase().Steps.ShouldBe("begin, guard a, guard b, guard c, commit");
        await _app.ShouldBeFreeAsync("a");
        await CompleteHandlerAsync("b");
    }

    [Fact]
    public async Task Fallback_result_is_rejected_after_a_lease_loss_if_the_policy_aborts()
    {
        Start();
        _script.Behave = async next =>
        {
            await _script.RunInBackgroundAsync(next);
            _app.Time.Advance(FencedApp.MaxHold);
        };

        await Should.ThrowAsync<LockLostException>(SendAsync(new ShortPlain("a", () => _slowCall.Task)));
    }

    [Fact]
    public async Task Shutdown_cancels_an_abandoned_handler_and_does_not_wait_for_it()
    {
        Start();
        await Should.ThrowAsync<TimeoutException>(SendAsync(new Slow("a")));

        await _app.DisposeAsync().AsTask().WithTestTimeout();

        await _handlerToken.WaitForCancellationAsync();
        _slowCall.SetResult();
        await _script.Abandoned!.WithTestTimeout();
    }

    private static Func<Task> BindToFlow(ExecutionContext flow, Func<Task> work) => () =>
    {
        var task = Task.CompletedTask;
        ExecutionContext.Run(flow, _ => task = work(), state: null);
        return task;
    };

    private void Start(Action<MediatRServiceConfiguration>? configure = null, Setup setup = Setup.Default)
    {
        configure ??= configuration => configuration.AddOpenBehavior(typeof(Scripted<,>));
        _app = FencedApp.Create(configure, usesAddLocking: setup == Setup.AddLockingFirst);
        _app.Services.AddSingleton(_script).AddSingleton<ILoggerFactory>(_log);
        _app.Services.Configure<LockPolicies>(policies => policies.Add("slow", new LockPolicy { Ttl = Slow.Ttl }));
        _app.Handle<Slow, string>(async (_, token) =>
        {
            _handlerToken = token;
            await _slowCall.Task;
            return "done";
        });
        _app.Handle<Sharing, string>(async (request, _) =>
        {
            await request.Handler();
            return "done";
        });
    }

    private Task<string> SendAsync(IRequest<string> request) => _app.Sender.Send(request).WithTestTimeout();

    // Verifies that the lock is held until the abandoned handler has completed successfully.
    private async Task CompleteHandlerAsync(string name)
    {
        var handler = _script.Abandoned!;
        await _app.ShouldBeHeldAsync(name);
        _slowCall.SetResult();
        await handler.WithTestTimeout();
        await WaitUntilFreeAsync(name);
    }

    private async Task WaitUntilFreeAsync(string name)
    {
        await using var lease = await _app.Locks.Mutex(name).AcquireAsync(Timeout.InfiniteTimeSpan).WithTestTimeout();
    }

    [Locked("{Name}", Policy = "slow")]
    private sealed record Slow(string Name) : IRequest<string>
    {
        public static readonly TimeSpan Ttl = TimeSpan.FromMinutes(7);
    }

    [Locked("{Name}", ShareHeld = true)]
    private sealed record Sharing(string Name, Func<Task> Handler) : IRequest<string>;

    /// <summary>Specifies what the behaviors do. By default, a request times out unless its handler completes synchronously.</summary>
    private sealed class Script
    {
        public Script() => Behave = TimeOutAsync;

        public Func<Func<Task>, Task> Behave { get; set; }

        public Task Commit { get; set; } = Task.CompletedTask;

        /// <summary>Gets or sets the most recent call that a behavior hasn't awaited.</summary>
        public Task? Abandoned { get; set; }

        public void AwaitFirstRequest() => Behave = next =>
        {
            Behave = TimeOutAsync;
            return next();
        };

        public Task RunInBackgroundAsync(Func<Task> next)
        {
            Abandoned = next();
            return Task.CompletedTask;
        }

        private Task TimeOutAsync(Func<Task> next)
        {
            var call = next();
            if (call.IsCompleted)
                return call;

            Abandoned = call;
            return Task.FromException(new TimeoutException());
        }
    }

    private sealed class Scripted<TRequest, TResponse>(Script script) : IPipelineBehavior<TRequest, TResponse>
        where TRequest : notnull
    {
        public async Task<TResponse> Handle(TRequest request, RequestHandlerDelegate<TResponse> next, CancellationToken cancellationToken)
        {
            await script.Behave(() => next(cancellationToken));
            return default!;
        }
    }

    private sealed class Committing<TRequest, TResponse>(Script script) : IPipelineBehavior<TRequest, TResponse>
        where TRequest : notnull
    {
        public async Task<TResponse> Handle(TRequest request, RequestHandlerDelegate<TResponse> next, CancellationToken cancellationToken)
        {
            var response = await next(cancellationToken);
            await script.Commit;
            return response;
        }
    }
}
