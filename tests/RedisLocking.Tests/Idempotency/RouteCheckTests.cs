using RedisLocking.Tests.Connections;
using RedisLocking.TestSupport;
using StackExchange.Redis;

namespace RedisLocking.Tests.Idempotency;

/// <summary>Tests that a large response is sent again only if a later call for its key has overtaken it, which indicates a new route.</summary>
[Tier.System]
public sealed class RouteCheckTests : DedicatedRedisTestBase
{
    private readonly AnswerToKeep _largeResponse = new("invoice", new FencingToken(1), new byte[1], new byte[20_000], TimeSpan.FromDays(1));
    private TcpProxy _network = null!;
    private RedisLockProvider _locks = null!;
    private volatile bool _isCounting;
    private int _copyCount;

    public override async ValueTask InitializeAsync()
    {
        await base.InitializeAsync();
        _network = DisposeAfterTest(TcpProxy.Start(Server.Port));
        var client = DisposeAfterTest(await ConnectionMultiplexer.ConnectAsync($"{_network.Endpoint},asyncTimeout=600000"));
        var options = new RedisLockOptions { OperationDeadline = TimeSpan.FromSeconds(1) };
        _locks = DisposeAfterTest(new RedisLockProvider(UnreliableClient.Intercept(client, LoseFirstCopyAsync), options));

        // The first call includes the script's text, so it isn't intercepted.
        await _locks.WarmUpAsync();
        await Eventually.BecomesTrueAsync(TryStoreAsync, "the script is loaded");
        _isCounting = true;
    }

    [Fact]
    public async Task Large_response_is_sent_again_after_the_route_check_has_overtaken_it()
    {
        await Eventually.BecomesTrueAsync(TryStoreAsync, "the response is stored");

        _copyCount.ShouldBe(2);
    }

    [Fact]
    public async Task Large_response_is_not_sent_again_while_the_route_check_has_no_reply()
    {
        _network.HoldReplies();

        for (var attempt = 0; attempt < 3; attempt++)
            (await TryStoreAsync()).ShouldBeFalse();
        _network.PassReplies();

        _copyCount.ShouldBe(1);
    }

    private Task<RedisResult> LoseFirstCopyAsync(Task<RedisResult> reply)
    {
        if (!_isCounting)
            return reply;

        var copyNumber = Interlocked.Increment(ref _copyCount);
        return copyNumber == 1 ? new TaskCompletionSource<RedisResult>().Task : reply;
    }

    private async Task<bool> TryStoreAsync()
    {
        try
        {
            return await _locks.Answers.KeepAsync(_largeResponse);
        }
        catch (LockUnavailableException)
        {
            return false;
        }
    }
}
