using MediatR;
using RedisLocking.MediatR.Tests.Transactions;

namespace RedisLocking.MediatR.Tests.Requests;

/// <summary>Tests wrappers, which acquire the locks of their inner request.</summary>
[Tier.Unit]
public sealed class WrapperTests : IAsyncDisposable
{
    private readonly TestApp _app = FencedApp.Create();
    private Func<Task> _afterInner = () => Task.CompletedTask;

    public WrapperTests() => _app.Handle<Identified<IRequest<string>>, string>(async (wrapper, token) =>
    {
        var result = await _app.Sender.Send(wrapper.Command, token);
        await _afterInner();
        return result;
    }).Handle<Unlocked, string>(_ => "done");

    public ValueTask DisposeAsync() => _app.DisposeAsync();

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task Inner_request_locks_are_held_until_the_wrapper_completes(int wrapperCount)
    {
        _afterInner = () => _app.ShouldBeHeldAsync("b");
        var request = Wrap(new Pair("a", "b", () => _app.ShouldBeHeldAsync("a")));

        (await _app.Sender.Send(wrapperCount == 1 ? request : Wrap(request))).ShouldBe("done");

        await _app.ShouldBeFreeAsync("b");
    }

    [Fact]
    public async Task Conflict_is_thrown_before_the_wrapper_handler_runs()
    {
        _app.Handle<Identified<Plain>, string>(_ => "the wrapper has run");
        await using var held = await _app.Locks.Mutex("a").AcquireAsync(TimeSpan.Zero);

        await Should.ThrowAsync<LockConflictException>(_app.Sender.Send(new Identified<Plain>(new Plain("a", () => Task.CompletedTask))));
    }

    [Fact]
    public async Task The_transaction_belongs_to_the_inner_request()
    {
        _afterInner = _app.CreateStep("wrapper");

        await _app.Sender.Send(Wrap(new Fence("a", _app.CreateStep("write"))));

        _app.GetDatabase().Steps.ShouldBe("begin, guard a, write, commit, wrapper");
    }

    [Fact]
    public async Task Wrapper_and_its_inner_request_use_one_permit()
    {
        // Only one of the two permits remains for the wrapper and its inner request.
        await using var other = await _app.Locks.Semaphore("a", 2).AcquireAsync(TimeSpan.Zero);

        (await _app.Sender.Send(Wrap(new Permit("a", () => Task.CompletedTask)))).ShouldBe("done");
    }

    [Fact]
    public async Task Wrapper_acquires_no_lock_for_an_unlocked_inner_request()
    {
        _afterInner = () => Task.Run(() => _app.Accessor.Lease.ShouldBeNull());

        (await _app.Sender.Send(Wrap(new Unlocked()))).ShouldBe("done");
    }

    [Fact]
    public Task Inner_request_handler_cannot_acquire_the_same_lock_again() =>
        Should.ThrowAsync<LockHeldByFlowException>(_app.Sender.Send(Wrap(new Plain("a", () => _app.Sender.Send(new Plain("a", () => Task.CompletedTask))))));

    [Fact]
    public async Task Startup_fails_when_wrapper_settings_are_invalid()
    {
        _app.Handle<Misnamed, string>(_ => "").Handle<WithOwnWait, string>(_ => "");

        var failure = await Should.ThrowAsync<InvalidOperationException>(_app.StartAsync);

        failure.Message.ShouldContain("Inner of [Locked] refers to 'Request'; Misnamed has the properties Command");
        failure.Message.ShouldContain("names, settings and [Fenced] belong on that message");
    }

    [Fact]
    public async Task Startup_fails_when_Inner_refers_to_a_collection_or_scalar()
    {
        _app.Handle<Batch, string>(_ => "").Handle<Numbered, string>(_ => "");

        var failure = await Should.ThrowAsync<InvalidOperationException>(_app.StartAsync);

        failure.Message.ShouldContain("Batch: [Locked] sets Inner to a collection or a scalar value");
        failure.Message.ShouldContain("Numbered: [Locked] sets Inner to a collection or a scalar value");
    }

    [Fact]
    public async Task Wrapper_of_a_list_throws_instead_of_running_without_the_locks_of_its_elements()
    {
        var hasRun = false;
        _app.Handle<Identified<Plain[]>, string>(_ => $"{hasRun = true}");
        var wrapper = new Identified<Plain[]>([new Plain("a", () => Task.CompletedTask)]);

        var sent = await Should.ThrowAsync<InvalidOperationException>(() => _app.Sender.Send(wrapper));
        var run = await Should.ThrowAsync<InvalidOperationException>(() => _app.Get<IMessageLocks>().RunAsync(wrapper, _ => Task.FromResult(hasRun = true)));

        sent.Message.ShouldContain("sets Inner to a collection");
        run.Message.ShouldContain("sets Inner to a collection");
        hasRun.ShouldBeFalse();
    }

    [Fact]
    public async Task Generic_wrapper_accepts_an_unlocked_request_that_is_a_collection()
    {
        _app.Handle<Identified<Rows>, string>(_ => "done");

        (await _app.Sender.Send(new Identified<Rows>([]))).ShouldBe("done");
    }

    private static Identified<IRequest<string>> Wrap(IRequest<string> command) => new(command);

    [Locked(Inner = nameof(Command))]
    private sealed record Identified<T>(T Command) : IRequest<string>;

    [Locked(Inner = nameof(Commands))]
    private sealed record Batch(Plain[] Commands) : IRequest<string>;

    [Locked(Inner = nameof(Id))]
    private sealed record Numbered(Guid? Id) : IRequest<string>;

    private sealed record Unlocked : IRequest<string>;

    private sealed class Rows : List<int>, IRequest<string>;

    [Locked(Inner = "Request")]
    private sealed record Misnamed(Plain Command) : IRequest<string>;

    [Locked(Inner = nameof(Command), WaitMilliseconds = 1)]
    private sealed record WithOwnWait(Plain Command) : IRequest<string>;
}
