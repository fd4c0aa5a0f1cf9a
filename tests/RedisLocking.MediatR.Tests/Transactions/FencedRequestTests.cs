using MediatR;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using NSubstitute;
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
    public async Task The_transaction_is_guarded_first_and_committed_under_the_lock(bool isSupplied)
    {
        if (isSupplied)
            _app.Services.AddMediatRLocking().Remove(_app.Services.Single(service => service.ImplementationType == typeof(LockingBehavior<,>)));
        await _app.StartAsync();
        _app.Database().Before["commit"] = () => _app.ShouldBeHeldAsync("a");

        (await _app.Sender.Send(new Fence("a", _app.Step("write")))).ShouldBe("done");

        _app.Database().Steps.ShouldBe("begin, guard a, write, commit");
        await _app.ShouldBeFreeAsync("a");
    }

    [Theory]
    [InlineData("begin", typeof(LockUnavailableException), "begin")]
    [InlineData("guard a", typeof(LockUnavailableException), "begin, guard a, rollback")]
    [InlineData("write", typeof(RecordedDatabaseException), "begin, guard a, write, rollback")]
    [InlineData("commit", typeof(RecordedDatabaseException), "begin, guard a, write, commit, rollback")]
    public async Task A_database_is_unavailable_only_while_it_is_certain_that_nothing_has_run(string step, Type thrown, string steps)
    {
        _app.Database().FailOnce(step, new RecordedDatabaseException());

        await Should.ThrowAsync(_app.Sender.Send(new Fence("a", _app.Step("write"))), thrown);

        _app.Database().Steps.ShouldBe(steps);
        await _app.ShouldBeFreeAsync("a");
    }

    [Fact]
    public async Task A_lease_that_is_lost_before_the_commit_prevents_it()
    {
        await Should.ThrowAsync<LockLostException>(_app.Sender.Send(new ShortFence("a", LoseAsync)));

        _app.Database().Steps.ShouldBe("begin, guard a, rollback");
    }

    [Fact]
    public async Task A_committed_request_succeeds_even_if_its_policy_is_to_abort()
    {
        _app.Database().Before["commit"] = LoseAsync;

        (await _app.Sender.Send(new ShortFence("a", _app.Step("write")))).ShouldBe("done");
    }

    [Fact]
    public async Task A_cancelled_request_commits_nothing()
    {
        using var sender = new CancellationTokenSource();

        await Should.ThrowAsync<OperationCanceledException>(_app.Sender.Send(new Fence("a", sender.CancelAsync), sender.Token));

        _app.Database().Steps.ShouldBe("begin, guard a, rollback");
    }

    [Fact]
    public async Task The_result_of_a_conflict_has_no_transaction()
    {
        var factory = Substitute.For<ILockConflictFactory<string>>();
        factory.CreateResponse(default!).ReturnsForAnyArgs("busy");
        _app.Services.AddSingleton(factory);
        await using var other = await _app.Locks.Mutex("a").AcquireAsync(TimeSpan.Zero);

        (await _app.Sender.Send(new Fence("a", _app.Step("write")))).ShouldBe("busy");
        _app.Database().Steps.ShouldBeEmpty();
    }

    [Fact]
    public async Task A_behavior_that_turns_an_exception_into_a_result_commits_nothing()
    {
        await using var app = FencedApp.Create(configuration => configuration.AddBehavior<Swallow>());

        var refusal = await Should.ThrowAsync<InvalidOperationException>(app.Sender.Send(new Fence("a", () => throw new FormatException())));

        refusal.InnerException.ShouldBeOfType<FormatException>();
        app.Database().Steps.ShouldBe("begin, guard a, rollback");
    }

    [Theory]
    [InlineData(true, "begin, guard a, write, rollback")]
    [InlineData(false, "begin, guard a, commit")]
    public async Task The_swallowed_exception_of_a_behavior_prevents_the_commit_if_the_handler_has_begun(bool afterHandler, string steps)
    {
        _app.Services.AddSingleton<IPipelineBehavior<Fence, string>, Swallow>().AddSingleton<IPipelineBehavior<Fence, string>>(new Fail(afterHandler));

        var refusal = await Record.ExceptionAsync(() => _app.Sender.Send(new Fence("a", _app.Step("write"))));

        (refusal?.InnerException is FormatException).ShouldBe(afterHandler);
        _app.Database().Steps.ShouldBe(steps);
    }

    [Fact]
    public async Task A_behavior_that_is_registered_after_MediatR_cannot_hide_the_exception_of_the_handler()
    {
        _app.Services.AddSingleton<IPipelineBehavior<Fence, string>, Swallow>();

        await Should.ThrowAsync<InvalidOperationException>(_app.Sender.Send(new Fence("a", () => throw new FormatException())));

        _app.Database().Steps.ShouldBe("begin, guard a, rollback");
    }

    [Fact]
    public async Task Every_mistake_stops_the_start()
    {
        _app.Handle<Unlocked, int>(_ => 0).Handle<Reader, int>(_ => 0).Handle<Proceeding, int>(_ => 0).Handle<Twice, int>(_ => 0);
        _app.Stream<Rows, int>((_, _) => AsyncEnumerable.Empty<int>());
        _app.Services.Configure<LockPolicies>(policies => policies.Add("open", new LockPolicy { WhenUnavailable = WhenUnavailable.Proceed }));
        _app.Services.AddTransient<IRequestHandler<OnHandle>, WrongHandler>().RemoveAll<RecordedDatabase>();

        var mistakes = (await Should.ThrowAsync<InvalidOperationException>(_app.StartAsync)).Message;

        mistakes.ShouldContain("Unlocked: it is [Fenced], but has no lock");
        mistakes.ShouldContain("Reader: it is [Fenced], but readers");
        mistakes.ShouldContain("Proceeding: it is [Fenced], but with WhenUnavailable.Proceed");
        mistakes.ShouldContain("Twice: it has two different [Fenced]");
        mistakes.ShouldContain("Rows: it is [Fenced], but the reader of a stream");
        mistakes.ShouldContain("WrongHandler: [Fenced] is on a handler");
        mistakes.ShouldContain(".Fence: Register the database.");
    }

    [Fact]
    public async Task Without_a_host_the_first_request_finds_the_mistake()
    {
        _app.Handle<Unlocked, int>(_ => 0).Stream<Rows, int>((_, _) => AsyncEnumerable.Empty<int>()).Services.RemoveAll<RecordedDatabase>();

        (await Should.ThrowAsync<InvalidOperationException>(() => _app.Sender.Send(new Unlocked()))).Message.ShouldContain("has no lock");
        (await Should.ThrowAsync<InvalidOperationException>(() => _app.Sender.CreateStream(new Rows()).ToListAsync().AsTask())).Message.ShouldContain("stream");
        (await Should.ThrowAsync<InvalidOperationException>(() => _app.Sender.Send(new Fence("a", () => Task.CompletedTask)))).Message.ShouldBe("Register the database.");
    }

    [Fact]
    public async Task A_pipeline_that_does_not_know_the_scope_is_refused()
    {
        _app.Services.RemoveAll<IPipelineBehavior<Fence, string>>();

        (await Should.ThrowAsync<InvalidOperationException>(_app.StartAsync)).Message.ShouldEndWith("call builder.AddRedisLocks().");
        (await Should.ThrowAsync<InvalidOperationException>(() => _app.Sender.Send(new Fence("a", _app.Step("write"))))).Message.ShouldContain("AddRedisLocks");
    }

    private Task LoseAsync()
    {
        _app.Time.Advance(FencedApp.MaxHold);
        return Task.CompletedTask;
    }

    [Fenced]
    private sealed record Unlocked : IRequest<int>;

    [Locked("a", Mode = LockMode.Read), Fenced]
    private sealed record Reader : IRequest<int>;

    [Locked("a", Policy = "open"), Fenced]
    private sealed record Proceeding : IRequest<int>;

    [Locked("a"), Fenced, Fenced("audit")]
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

    private sealed class Fail(bool afterHandler) : IPipelineBehavior<Fence, string>
    {
        public async Task<string> Handle(Fence request, RequestHandlerDelegate<string> next, CancellationToken cancellationToken) =>
            throw new FormatException(afterHandler ? await next(cancellationToken) : "invalid");
    }

    private sealed class Swallow : IPipelineBehavior<Fence, string>
    {
        public async Task<string> Handle(Fence request, RequestHandlerDelegate<string> next, CancellationToken cancellationToken) =>
            (await Should.ThrowAsync<FormatException>(() => next(cancellationToken))).Message;
    }
}
