using MediatR;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using NSubstitute;
using RedisLocking.Pipeline;
using RedisLocking.TestSupport;

namespace RedisLocking.MediatR.Tests.Transactions;

[Tier.Unit]
public sealed class FencedRequestTests : IAsyncDisposable
{
    private readonly TestApp _app = FencedApp.Create();

    public ValueTask DisposeAsync() => _app.DisposeAsync();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_transaction_is_guarded_first_and_committed_under_the_lock(bool usesAddLocking)
    {
        await using var app = FencedApp.Create(usesAddLocking: usesAddLocking);
        await app.StartAsync();
        app.GetDatabase().Before["commit"] = () => app.ShouldBeHeldAsync("a");

        (await app.Sender.Send(new Fence("a", app.CreateStep("write")))).ShouldBe("done");

        app.GetDatabase().Steps.ShouldBe("begin, guard a, write, commit");
        await app.ShouldBeFreeAsync("a");
    }

    [Theory]
    [InlineData("begin", typeof(LockUnavailableException), "begin")]
    [InlineData("guard a", typeof(LockUnavailableException), "begin, guard a, rollback")]
    [InlineData("write", typeof(RecordedDatabaseException), "begin, guard a, write, rollback")]
    [InlineData("commit", typeof(RecordedDatabaseException), "begin, guard a, write, commit, rollback")]
    public async Task Database_failure_is_reported_as_unavailable_only_before_the_handler_runs(string step, Type thrown, string steps)
    {
        _app.GetDatabase().FailOnce(step, new RecordedDatabaseException());

        await Should.ThrowAsync(_app.Sender.Send(new Fence("a", _app.CreateStep("write"))), thrown);

        _app.GetDatabase().Steps.ShouldBe(steps);
        await _app.ShouldBeFreeAsync("a");
    }

    [Fact]
    public async Task Lease_lost_before_the_commit_causes_a_rollback()
    {
        await Should.ThrowAsync<LockLostException>(_app.Sender.Send(new ShortFence("a", LoseLeaseAsync)));

        _app.GetDatabase().Steps.ShouldBe("begin, guard a, rollback");
    }

    [Fact]
    public async Task A_committed_request_succeeds_even_if_its_policy_is_to_abort()
    {
        _app.GetDatabase().Before["commit"] = LoseLeaseAsync;

        (await _app.Sender.Send(new ShortFence("a", _app.CreateStep("write")))).ShouldBe("done");
    }

    [Fact]
    public async Task Canceled_fenced_request_is_rolled_back()
    {
        using var sender = new CancellationTokenSource();

        await Should.ThrowAsync<OperationCanceledException>(_app.Sender.Send(new Fence("a", sender.CancelAsync), sender.Token));

        _app.GetDatabase().Steps.ShouldBe("begin, guard a, rollback");
    }

    [Fact]
    public async Task Conflict_response_does_not_begin_a_transaction()
    {
        var factory = Substitute.For<ILockConflictFactory<string>>();
        factory.CreateResponse(default!).ReturnsForAnyArgs("busy");
        _app.Services.AddSingleton(factory);
        await using var other = await _app.Locks.Mutex("a").AcquireAsync(TimeSpan.Zero);

        (await _app.Sender.Send(new Fence("a", _app.CreateStep("write")))).ShouldBe("busy");
        _app.GetDatabase().Steps.ShouldBeEmpty();
    }

    [Fact]
    public async Task A_behavior_that_turns_an_exception_into_a_result_commits_nothing()
    {
        await using var app = FencedApp.Create(configuration => configuration.AddBehavior<SwallowingBehavior>());

        var exception = await Should.ThrowAsync<InvalidOperationException>(app.Sender.Send(new Fence("a", () => throw new FormatException())));

        exception.InnerException.ShouldBeOfType<FormatException>();
        app.GetDatabase().Steps.ShouldBe("begin, guard a, rollback");
    }

    [Theory]
    [InlineData(true, "begin, guard a, write, rollback")]
    [InlineData(false, "begin, guard a, commit")]
    public async Task Swallowed_behavior_exception_prevents_the_commit_only_after_the_handler_starts(bool afterHandler, string steps)
    {
        _app.Services.AddSingleton<IPipelineBehavior<Fence, string>, SwallowingBehavior>()
            .AddSingleton<IPipelineBehavior<Fence, string>>(new ThrowingBehavior(afterHandler));

        var exception = await Record.ExceptionAsync(() => _app.Sender.Send(new Fence("a", _app.CreateStep("write"))));

        (exception?.InnerException is FormatException).ShouldBe(afterHandler);
        _app.GetDatabase().Steps.ShouldBe(steps);
    }

    [Fact]
    public async Task A_behavior_that_is_registered_after_MediatR_cannot_hide_the_exception_of_the_handler()
    {
        _app.Services.AddSingleton<IPipelineBehavior<Fence, string>, SwallowingBehavior>();

        await Should.ThrowAsync<InvalidOperationException>(_app.Sender.Send(new Fence("a", () => throw new FormatException())));

        _app.GetDatabase().Steps.ShouldBe("begin, guard a, rollback");
    }

    [Fact]
    public async Task Startup_reports_every_fenced_request_with_an_invalid_declaration()
    {
        _app.Handle<Unlocked, int>(_ => 0).Handle<Twice, int>(_ => 0);
        _app.Stream<Rows, int>((_, _) => AsyncEnumerable.Empty<int>());
        _app.Services.AddTransient<IRequestHandler<OnHandle>, WrongHandler>();

        var errors = (await Should.ThrowAsync<InvalidOperationException>(_app.StartAsync)).Message;

        errors.ShouldContain("Unlocked: it is [Fenced], but has no lock");
        errors.ShouldContain("Twice: it has two different [Fenced]");
        errors.ShouldContain("Rows: it is [Fenced], but the reader of a stream");
        errors.ShouldContain("WrongHandler: [Fenced] is on a handler");
    }

    [Fact]
    public async Task Startup_reports_every_fenced_request_with_an_invalid_policy_or_database()
    {
        _app.Handle<Reader, int>(_ => 0).Handle<Proceeding, int>(_ => 0);
        _app.Services.Configure<LockPolicies>(policies => policies.Add("open", new LockPolicy { WhenUnavailable = WhenUnavailable.Proceed }));
        _app.Services.RemoveAll<RecordedDatabase>();

        var errors = (await Should.ThrowAsync<InvalidOperationException>(_app.StartAsync)).Message;

        errors.ShouldContain("Reader: it is [Fenced], but readers");
        errors.ShouldContain("Proceeding: it is [Fenced], but with WhenUnavailable.Proceed");
        errors.ShouldContain(".Fence: Register the database.");
    }

    [Fact]
    public async Task Invalid_fenced_requests_commit_after_the_recommended_changes()
    {
        _app.Handle<Writer, int>(_ => 0).Handle<Proceeding, int>(_ => 0);
        _app.Services.Configure<LockPolicies>(policies => policies.Add("open", new LockPolicy { WhenUnavailable = WhenUnavailable.Reject }));
        await _app.StartAsync();

        // Fence has a mutex and one [Fenced] attribute on the request, which corrects the remaining errors.
        await _app.Sender.Send(new Writer());
        await _app.Sender.Send(new Proceeding());
        await _app.Sender.Send(new Fence("c", () => Task.CompletedTask));

        _app.GetDatabase().Steps.ShouldBe("begin, guard b, commit, begin, guard a, commit, begin, guard c, commit");
    }

    [Fact]
    public async Task Invalid_fenced_request_throws_on_first_use_without_a_host()
    {
        _app.Handle<Unlocked, int>(_ => 0).Stream<Rows, int>((_, _) => AsyncEnumerable.Empty<int>());
        _app.Services.RemoveAll<RecordedDatabase>();

        (await Should.ThrowAsync<InvalidOperationException>(() => _app.Sender.Send(new Unlocked()))).Message.ShouldContain("has no lock");
        (await Should.ThrowAsync<InvalidOperationException>(() => _app.Sender.CreateStream(new Rows()).ToListAsync().AsTask())).Message.ShouldContain("stream");
        (await Should.ThrowAsync<InvalidOperationException>(() => _app.Sender.Send(new Fence("a", () => Task.CompletedTask))))
            .Message.ShouldBe("Register the database.");
    }

    [Fact]
    public async Task Fenced_request_fails_when_the_pipeline_does_not_capture_the_sender_scope()
    {
        await using var app = FencedApp.Create(usesAddLocking: true);
        var outermost = app.Services.Single(service => service.ImplementationType == typeof(OutermostBehavior<,>));
        app.Services.Remove(outermost);

        (await Should.ThrowAsync<InvalidOperationException>(() => app.Sender.Send(new Fence("a", app.CreateStep("write")))))
            .Message.ShouldContain("cannot access the handler's service scope");
    }

    private Task LoseLeaseAsync()
    {
        _app.Time.Advance(FencedApp.MaxHold);
        return Task.CompletedTask;
    }

    [Fenced]
    private sealed record Unlocked : IRequest<int>;

    [Locked("a", Mode = LockMode.Read), Fenced]
    private sealed record Reader : IRequest<int>;

    [Locked("b", Mode = LockMode.Write), Fenced]
    private sealed record Writer : IRequest<int>;

    [Locked("a", Policy = "open"), Fenced]
    private sealed record Proceeding : IRequest<int>;

    [Locked("a"), Fenced, RecordedFence("audit")]
    private sealed record Twice : IRequest<int>;

    [Locked("a"), Fenced]
    private sealed record Rows : IStreamRequest<int>;

    [Locked("a")]
    private sealed record OnHandle : IRequest;

    private sealed class WrongHandler : IRequestHandler<OnHandle>
    {
        [Fenced]
        public Task Handle(OnHandle request, CancellationToken cancellationToken) => Task.CompletedTask;
    }

    private sealed class ThrowingBehavior(bool afterHandler) : IPipelineBehavior<Fence, string>
    {
        public async Task<string> Handle(Fence request, RequestHandlerDelegate<string> next, CancellationToken cancellationToken)
        {
            var message = "invalid";
            if (afterHandler)
                message = await next(cancellationToken);

            throw new FormatException(message);
        }
    }

    private sealed class SwallowingBehavior : IPipelineBehavior<Fence, string>
    {
        public async Task<string> Handle(Fence request, RequestHandlerDelegate<string> next, CancellationToken cancellationToken) =>
            (await Should.ThrowAsync<FormatException>(() => next(cancellationToken))).Message;
    }
}
