using MediatR;
using Microsoft.Extensions.DependencyInjection;
using RedisLocking.MediatR.Tests.Transactions;
using RedisLocking.TestSupport;

namespace RedisLocking.MediatR.Tests.Requests;

/// <summary>Tests wrappers that have a template in addition to <c>Inner</c>.</summary>
[Tier.Unit]
public sealed class WrapperTemplateTests : IAsyncDisposable
{
    private readonly TestApp _app = FencedApp.Create();
    private Func<Task> _afterInner = () => Task.CompletedTask;
    private int _wrapperRuns;

    public WrapperTemplateTests() => _app
        .Handle<Identified, string>((wrapper, _) => SendInnerAsync(wrapper.Command))
        .Handle<OptionallyIdentified, string>((wrapper, _) => SendInnerAsync(wrapper.Command))
        .Handle<Logged, string>((wrapper, token) => _app.Sender.Send(wrapper.Command, token))
        .Handle<Unlocked, string>((request, _) => RunAsync(request))
        .Handle<Optional, string>((request, _) => RunAsync(request));

    public ValueTask DisposeAsync() => _app.DisposeAsync();

    [Theory]
    [InlineData("no lock", "done")]
    [InlineData("mutex", "conflict")]
    [InlineData("write lock", "conflict")]
    [InlineData("read lock", "done")]
    [InlineData("semaphore", "done")]
    [InlineData("optional value", "done")]
    [InlineData("fenced", "conflict")]
    [InlineData("wrapper of no lock", "done")]
    [InlineData("wrapper of mutex", "conflict")]
    [InlineData("wrapper of read lock", "done")]
    [InlineData("wrapper with template", "conflict")]
    public async Task Duplicate_has_a_conflict_before_the_wrapper_runs_and_another_ID_only_for_an_exclusive_command(string kind, string otherIdOutcome)
    {
        var idle = CreateCommand(kind, () => Task.CompletedTask);
        var first = CreateCommand(kind, async () =>
        {
            var runs = _wrapperRuns;
            (await SendAsync(idle, "a")).ShouldBe("conflict");
            (await SendAsync(idle, id: null)).ShouldBe("invalid");
            _wrapperRuns.ShouldBe(runs);
            (await SendAsync(idle, "b")).ShouldBe(otherIdOutcome);
        });

        (await SendAsync(first, "a")).ShouldBe("done");
        (await SendAsync(idle, "a")).ShouldBe("done");
    }

    [Fact]
    public async Task Wrapper_holds_its_own_and_the_inner_lock_until_it_completes()
    {
        _afterInner = () => Task.WhenAll(_app.ShouldBeHeldAsync("request:a"), _app.ShouldBeHeldAsync("account"));

        (await SendAsync(CreateCommand("mutex", () => Task.CompletedTask), "a")).ShouldBe("done");

        await _app.ShouldBeFreeAsync("request:a");
        await _app.ShouldBeFreeAsync("account");
    }

    [Fact]
    public async Task Read_lock_of_the_inner_request_is_acquired_when_it_is_sent()
    {
        await using var writer = await _app.Locks.WriteLock("account").AcquireAsync(TimeSpan.Zero);

        (await SendAsync(CreateCommand("read lock", () => Task.CompletedTask), "a")).ShouldBe("conflict");
    }

    [Theory]
    [InlineData("no lock", "a")]
    [InlineData("mutex", "a")]
    [InlineData("mutex", null)]
    public async Task Send_throws_if_a_behavior_changes_the_ID_after_the_lock_was_acquired(string kind, string? id)
    {
        _app.Services.AddSingleton<IPipelineBehavior<Identified, string>, ChangeId>();

        var failure = await Should.ThrowAsync<InvalidOperationException>(SendAsync(CreateCommand(kind, () => Task.CompletedTask), id));

        failure.Message.ShouldContain("changed a value in the lock name");
        _wrapperRuns.ShouldBe(0);
    }

    [Fact]
    public async Task Wrapper_without_its_optional_value_still_holds_the_inner_lock()
    {
        _afterInner = () => _app.ShouldBeHeldAsync("account");

        (await _app.Sender.Send(new OptionallyIdentified(CreateCommand("mutex", () => Task.CompletedTask), Id: null))).ShouldBe("done");
    }

    private static IRequest<string> CreateCommand(string kind, Func<Task> handler) => kind switch
    {
        "no lock" => new Unlocked(handler),
        "mutex" => new Plain("account", handler),
        "write lock" => new Write("account", handler),
        "read lock" => new Read("account", handler),
        "semaphore" => new Permit("account", handler),
        "optional value" => new Optional(Coupon: null, handler),
        "fenced" => new Fence("account", handler),
        "wrapper with template" => new Identified(CreateCommand("mutex", handler), "inner"),
        _ => new Logged(CreateCommand(kind["wrapper of ".Length..], handler)),
    };

    private static async Task<string> RunAsync(Work request)
    {
        await request.Handler();
        return "done";
    }

    private async Task<string> SendInnerAsync(IRequest<string> command)
    {
        _wrapperRuns++;
        var result = await _app.Sender.Send(command);
        await _afterInner();
        return result;
    }

    private async Task<string> SendAsync(IRequest<string> command, string? id)
    {
        try
        {
            return await SeparateAsyncFlow.RunAsync(() => _app.Sender.Send(new Identified(command, id)));
        }
        catch (LockConflictException)
        {
            return "conflict";
        }
        catch (LockTemplateValueException)
        {
            return "invalid";
        }
    }

    [Locked("request:{Id}", Inner = nameof(Command))]
    private sealed record Identified(IRequest<string> Command, string? Id) : IRequest<string>
    {
        public string? Id { get; set; } = Id;
    }

    [Locked("request:{Id}", Inner = nameof(Command), OptionalValues = ["Id"])]
    private sealed record OptionallyIdentified(IRequest<string> Command, string? Id) : IRequest<string>;

    [Locked(Inner = nameof(Command))]
    private sealed record Logged(IRequest<string> Command) : IRequest<string>;

    private sealed record Unlocked(Func<Task> Handler) : Work(Handler);

    [Locked("coupon:{Coupon}", OptionalValues = ["Coupon"])]
    private sealed record Optional(string? Coupon, Func<Task> Handler) : Work(Handler);

    private sealed class ChangeId : IPipelineBehavior<Identified, string>
    {
        public Task<string> Handle(Identified request, RequestHandlerDelegate<string> next, CancellationToken cancellationToken)
        {
            request.Id = "changed";
            return next(cancellationToken);
        }
    }
}
