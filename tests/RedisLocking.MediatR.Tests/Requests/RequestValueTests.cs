using MediatR;
using RedisLocking.MediatR.Tests.Transactions;
using RedisLocking.TestSupport;

namespace RedisLocking.MediatR.Tests.Requests;

[Tier.Unit]
public sealed class RequestValueTests : IAsyncDisposable
{
    private static readonly Func<Task> Nothing = () => Task.CompletedTask;

    private readonly TestApp _app = FencedApp.Create()
        .Handle<Price, string>(async (request, _) =>
        {
            await request.Handler();
            return "done";
        });

    public ValueTask DisposeAsync() => _app.DisposeAsync();

    [Fact]
    public Task Equal_decimals_with_different_scales_use_the_same_lock() => _app.Sender.Send(new Price(1.50m, () =>
        Should.ThrowAsync<LockConflictException>(SeparateAsyncFlow.RunAsync(() => _app.Sender.Send(new Price(1.500m, Nothing))))));

    [Fact]
    public Task Request_holds_only_the_lock_of_the_canonical_value() => _app.Sender.Send(new Price(1.50m, () =>
    {
        _app.Accessor.Lease!.Name.Value.ShouldBe("price:1.5");
        return _app.ShouldBeFreeAsync("price:1.50");
    }));

    [Fact]
    public async Task Nested_request_for_another_spelling_of_the_value_requires_ShareHeld()
    {
        var nested = _app.Sender.Send(new Price(1.50m, () => _app.Sender.Send(new Price(1.5m, Nothing))));

        (await Should.ThrowAsync<LockHeldByFlowException>(nested)).Message.ShouldContain("set ShareHeld = true");
    }

    [Theory]
    [InlineData(null, "begin, write, commit")]
    [InlineData("a", "begin, guard a, write, commit")]
    public async Task Fenced_request_with_a_missing_value_runs_in_a_transaction_without_the_lock(string? title, string steps)
    {
        _app.Handle<NewList, string>(async (_, _) =>
        {
            await _app.CreateStep("write")();
            return _app.Accessor.Lease?.Name.Value!;
        });

        (await _app.Sender.Send(new NewList(title))).ShouldBe(title);

        _app.GetDatabase().Steps.ShouldBe(steps);
    }

    [Locked("price:{Amount}")]
    private sealed record Price(decimal Amount, Func<Task> Handler) : IRequest<string>;

    [Locked("{Title}", WhenValueIsMissing = WhenValueIsMissing.Proceed), Fenced]
    private sealed record NewList(string? Title) : IRequest<string>;
}
