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
    public Task Handler_gets_the_canonical_lease_while_the_legacy_name_is_also_held() => _app.Sender.Send(new Price(1.50m, () =>
    {
        _app.Accessor.Lease!.Name.Value.ShouldBe("price:1.5");
        _app.Accessor.Lease.Parts.Count.ShouldBe(0);
        return _app.ShouldBeHeldAsync("price:1.50");
    }));

    [Fact]
    public async Task Nested_request_shares_the_lock_if_its_legacy_name_differs_from_the_outer_one()
    {
        (await _app.Sender.Send(new Price(1.50m, () => _app.Sender.Send(new Price(1.5m, Nothing))))).ShouldBe("done");
        (await _app.Sender.Send(new Price(1.5m, () => _app.Sender.Send(new Price(1.50m, Nothing))))).ShouldBe("done");
        await Should.ThrowAsync<LockHeldByFlowException>(_app.Sender.Send(new Price(1.50m, () => _app.Sender.Send(new Price(1.50m, Nothing)))));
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
