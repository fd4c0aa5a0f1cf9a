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
    public Task Equal_values_exclude_each_other() => _app.Sender.Send(new Price(1.50m, () =>
        Should.ThrowAsync<LockConflictException>(OutsideOfTheFlow.RunAsync(() => _app.Sender.Send(new Price(1.500m, Nothing))))));

    [Fact]
    public Task The_handler_gets_the_lease_of_its_value_while_the_former_name_is_held_too() => _app.Sender.Send(new Price(1.50m, () =>
    {
        (_app.Accessor.Lease!.Name.Value, _app.Accessor.Lease.Parts.Count).ShouldBe(("price:1.5", 0));
        return _app.ShouldBeHeldAsync("price:1.50");
    }));

    [Fact]
    public async Task A_request_that_had_another_lock_than_its_sender_before_0_4_shares_the_lock()
    {
        (await _app.Sender.Send(new Price(1.50m, () => _app.Sender.Send(new Price(1.5m, Nothing))))).ShouldBe("done");
        (await _app.Sender.Send(new Price(1.5m, () => _app.Sender.Send(new Price(1.50m, Nothing))))).ShouldBe("done");
        await Should.ThrowAsync<LockHeldByFlowException>(_app.Sender.Send(new Price(1.50m, () => _app.Sender.Send(new Price(1.50m, Nothing)))));
    }

    [Theory]
    [InlineData(null, "begin, write, commit")]
    [InlineData("a", "begin, guard a, write, commit")]
    public async Task Without_its_value_a_request_may_run_without_its_lock_but_in_its_transaction(string? title, string steps)
    {
        _app.Handle<NewList, string>(async (_, _) =>
        {
            await _app.Step("write")();
            return _app.Accessor.Lease?.Name.Value!;
        });

        (await _app.Sender.Send(new NewList(title))).ShouldBe(title);

        _app.Database().Steps.ShouldBe(steps);
    }

    [Locked("price:{Amount}")]
    private sealed record Price(decimal Amount, Func<Task> Handler) : IRequest<string>;

    [Locked("{Title}", WhenValueIsMissing = WhenValueIsMissing.Proceed), Fenced]
    private sealed record NewList(string? Title) : IRequest<string>;
}
