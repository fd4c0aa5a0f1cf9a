using RedisLocking.TestSupport;

namespace RedisLocking.Tests.Idempotency;

/// <summary>Tests the idempotency store when the connection drops during a call.</summary>
[Tier.System]
public sealed class ResponseStoreDisconnectTests : DedicatedRedisTestBase
{
    private const string Key = "locks:{a}:answer";

    private static readonly TimeSpan Day = TimeSpan.FromDays(1);
    private static readonly byte[] Request = [1], Response = [2], LaterResponse = [3];

    private TcpProxy _network = null!;
    private RedisLockProvider _locks = null!;

    public override async ValueTask InitializeAsync()
    {
        await base.InitializeAsync();
        _network = DisposeAfterTest(TcpProxy.Start(Server.Port));
        _locks = DisposeAfterTest(Providers.Open(_network.Endpoint, options => options.OperationDeadline = TimeSpan.FromSeconds(30)));
        await _locks.UntilProbesCompleteAsync();
    }

    [Fact]
    public async Task Response_is_stored_and_found_even_if_each_call_loses_its_connection()
    {
        var cut = _network.CutAfterNextRequestContaining(Key);
        (await _locks.Answers.BeginAsync("a", new(5), Request, Day).WithTestTimeout()).Token.Value.ShouldBe(5);
        await cut.WithTestTimeout();

        cut = _network.CutAfterNextRequestContaining(Key);
        await StoreResponseAsync(5, Response);
        await cut.WithTestTimeout();

        cut = _network.CutAfterNextRequestContaining(Key);
        (await FindResponseAsync()).ShouldBe(Response);
        await cut.WithTestTimeout();
    }

    [Theory]
    [InlineData(5)]
    [InlineData(6)]
    public async Task Delayed_duplicate_call_does_not_overwrite_a_newer_response(long laterToken)
    {
        var delayedCall = _network.DetainNextRequestContaining(Key);
        await StoreResponseAsync(5, Response);
        await StoreResponseAsync(laterToken, LaterResponse);

        await delayedCall.DeliverAsync().WithTestTimeout();

        (await FindResponseAsync()).ShouldBe(LaterResponse);
    }

    [Fact]
    public async Task Delayed_BeginAsync_call_does_not_extend_the_record()
    {
        var delayedCall = _network.DetainNextRequestContaining(Key);
        await _locks.Answers.BeginAsync("a", new(5), Request, Day).WithTestTimeout();

        // Shorten the TTL from a day to an hour, so that an extension would be visible.
        await Server.CliAsync("EXPIRE", Key, "3600");

        await delayedCall.DeliverAsync().WithTestTimeout();

        (await Server.CliAsync("TTL", Key)).Number.ShouldBeInRange(1, 3600);
    }

    private async Task StoreResponseAsync(long token, byte[] response) =>
        (await _locks.Answers.KeepAsync(new("a", new(token), Request, response, Day)).WithTestTimeout()).ShouldBeTrue();

    private async Task<byte[]?> FindResponseAsync() => (await _locks.Answers.FindAsync("a").WithTestTimeout())?.Answer?.ToArray();
}
