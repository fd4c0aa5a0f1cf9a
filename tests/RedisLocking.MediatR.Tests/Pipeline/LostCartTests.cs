using MediatR;
using Microsoft.Extensions.DependencyInjection;
using RedisLocking.Testing;

namespace RedisLocking.MediatR.Tests.Pipeline;

/// <summary>Tests which lock the exception identifies if a request loses one of its locks.</summary>
[Tier.Unit]
public sealed class LostCartTests : IAsyncDisposable
{
    private readonly TestApp _app = new();

    public LostCartTests() =>
        _app.Services.AddTestLocking().Configure<LockPolicies>(policies => policies.Default = new LockPolicy { WhenLost = WhenLost.Abort });

    public ValueTask DisposeAsync() => _app.DisposeAsync();

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task LockLostException_identifies_the_product_whose_lock_was_lost(bool observesCancellation)
    {
        _app.Handle<PlaceOrder, string>(async (_, cancellationToken) =>
        {
            _app.Get<TestLocks>().Lose("product:2");
            if (observesCancellation)
                await Task.Delay(Timeout.InfiniteTimeSpan, cancellationToken);
            return "placed";
        });

        var lost = await Should.ThrowAsync<LockLostException>(_app.Sender.Send(new PlaceOrder([1, 2, 3])));

        lost.Name.ShouldBe("product:2");
        lost.Message.ShouldContain("'product:2'");
    }

    [Locked("product:{Products}")]
    private sealed record PlaceOrder(int[] Products) : IRequest<string>;
}
