using Microsoft.Extensions.Logging.Abstractions;
using RedisLocking.Connections;
using RedisLocking.TestSupport;
using RedisLocking.Timing;
using StackExchange.Redis;

namespace RedisLocking.Tests.Connections;

/// <summary>A connection is closed while one of its calls has no answer yet.</summary>
public sealed class ClientClosingTests(RedisServerFixture redis) : IAsyncLifetime
{
    private readonly ManualTime _time = new();
    private readonly TcpProxy _network = TcpProxy.Start(redis.Server.Port);
    private Task<RedisResult> _call = null!;
    private Task _closing = null!;

    public async ValueTask InitializeAsync()
    {
        var connection = RedisConnection.To($"{_network.Endpoint},connectTimeout=30000", new MonotonicClock(_time), NullLogger.Instance);
        var client = await connection.OpenAsync().WithPatience();
        _network.HoldReplies();
        _call = client.GetDatabase().ExecuteAsync("EVAL", "return 7", 0);
        await Eventually.BecomesTrueAsync(() => _network.ScriptCalls == 1, "the call was sent");
        _closing = connection.DisposeAsync().AsTask();
    }

    public ValueTask DisposeAsync() => _network.DisposeAsync();

    [Fact]
    public async Task A_call_that_is_answered_in_time_completes()
    {
        _time.Advance(TimeSpan.FromSeconds(1));
        _network.PassReplies();

        ((int)await _call.WithPatience()).ShouldBe(7);
        await _closing.WithPatience();
    }

    [Fact]
    public async Task A_silent_server_does_not_keep_the_connection_open()
    {
        await Eventually.BecomesTrueAsync(
            () =>
            {
                _time.Advance(TimeSpan.FromSeconds(1));
                return _closing.IsCompletedSuccessfully;
            },
            "the connection is closed");

        await Should.ThrowAsync<RedisConnectionException>(() => _call.WithPatience());
    }
}
