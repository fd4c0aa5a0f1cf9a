using System.Diagnostics;
using System.Net.Sockets;

namespace RedisLocking.TestSupport.Tests.Network;

[Tier.System]
public sealed class TcpProxyTests(RedisServerFixture redis) : IClassFixture<RedisServerFixture>, IAsyncLifetime
{
    private static readonly TimeSpan DefaultTimeout = TestTimeouts.EventTimeout;

    private readonly TcpProxy _proxy = TcpProxy.Start(redis.Server.Port);
    private readonly string _key = Guid.NewGuid().ToString();

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public ValueTask DisposeAsync() => _proxy.DisposeAsync();

    [Fact]
    public async Task Proxy_forwards_and_counts_commands_and_replies()
    {
        await using var client = await ConnectAsync();

        (await client.SendAsync("SET", _key, new string('x', 100_000))).Text.ShouldBe("OK");
        (await client.SendAsync("GET", _key)).Text!.Length.ShouldBe(100_000);

        _proxy.Accepted.ShouldBe(1);
        _proxy.Requests.ShouldBe(2);
        _proxy.BytesToServer.ShouldBeGreaterThan(100_000);
        await Eventually.BecomesTrueAsync(() => _proxy.BytesToClient > 100_000, "the reply was counted");
    }

    [Fact]
    public async Task Proxy_delays_traffic_in_each_direction()
    {
        await using var client = await ConnectAsync();
        _proxy.DelayToServer = TimeSpan.FromMilliseconds(100);
        _proxy.DelayToClient = TimeSpan.FromMilliseconds(200);

        var watch = Stopwatch.StartNew();
        await client.SendAsync("PING");

        // Timers have a resolution of one millisecond and can fire up to one millisecond early.
        watch.Elapsed.ShouldBeGreaterThan(TimeSpan.FromMilliseconds(290));
    }

    [Fact]
    public async Task Proxy_supports_delays_below_the_timer_resolution()
    {
        await using var client = await ConnectAsync();
        _proxy.DelayToServer = _proxy.DelayToClient = TimeSpan.FromMilliseconds(0.5);

        var watch = Stopwatch.StartNew();
        await client.SendAsync("PING");

        watch.Elapsed.ShouldBeGreaterThanOrEqualTo(TimeSpan.FromMilliseconds(1));
    }

    [Fact]
    public async Task Held_reply_arrives_after_PassReplies()
    {
        await using var client = await ConnectAsync();
        _proxy.HoldReplies();

        var reply = client.SendAsync("SET", _key, "value");
        await Eventually.BecomesTrueAsync(async () => await GetStoredValueAsync() == "value", "the command ran");
        reply.IsCompleted.ShouldBeFalse();

        _proxy.PassReplies();
        (await reply).Text.ShouldBe("OK");
    }

    [Fact]
    public async Task HoldRequestsFromNextScriptCall_forwards_earlier_commands_and_holds_the_script_call()
    {
        await using var client = await ConnectAsync();
        var held = _proxy.HoldRequestsFromNextScriptCall();
        await client.SendAsync("SET", _key, "command");
        held.IsCompleted.ShouldBeFalse();

        var reply = client.SendAsync("EVAL", "return redis.call('SET', KEYS[1], 'script')", "1", _key);
        await held.WithTestTimeout();
        (await GetStoredValueAsync()).ShouldBe("command");

        _proxy.PassRequests();
        await reply;
        (await GetStoredValueAsync()).ShouldBe("script");
    }

    [Fact]
    public async Task Detained_command_runs_on_delivery_after_later_commands()
    {
        await using var client = await ConnectAsync();
        await client.SendAsync("PING");
        var detained = _proxy.DetainNextRequestContaining("detained");

        await Should.ThrowAsync<IOException>(() => client.SendAsync("SET", _key, "detained"));
        await detained.Caught.WaitAsync(DefaultTimeout);
        await using var later = await ConnectAsync();
        await later.SendAsync("SET", _key, "later");
        (await GetStoredValueAsync()).ShouldBe("later");

        await detained.DeliverAsync().WaitAsync(DefaultTimeout);
        (await GetStoredValueAsync()).ShouldBe("detained");
    }

    [Fact]
    public async Task Dropping_a_connection_discards_its_pending_replies()
    {
        await using var client = await ConnectAsync();
        _proxy.HoldReplies();
        var reply = client.SendAsync("SET", _key, "value");
        await Eventually.BecomesTrueAsync(async () => await GetStoredValueAsync() == "value", "the command ran");

        _proxy.DropConnections();
        _proxy.PassReplies();

        await reply.ShouldThrowAsync<IOException>();
        await using var next = await ConnectAsync();
        (await next.SendAsync("GET", _key)).Text.ShouldBe("value");
    }

    [Fact]
    public async Task Frozen_connections_forward_nothing_while_new_connections_work()
    {
        await using var client = await ConnectAsync();
        (await client.SendAsync("PING")).Text.ShouldBe("PONG");

        _proxy.FreezeConnections();

        var lost = client.SendAsync("SET", _key, "value");
        await using var next = await ConnectAsync();
        (await next.SendAsync("GET", _key)).Text.ShouldBeNull();
        lost.IsCompleted.ShouldBeFalse();
        _proxy.DropConnections();
        await lost.ShouldThrowAsync<IOException>();
        (await GetStoredValueAsync()).ShouldBeNull();
    }

    [Fact]
    public async Task Connection_is_cut_after_the_next_matching_command_runs_and_before_its_reply()
    {
        await using var client = await ConnectAsync();
        await using var other = await ConnectAsync();
        var cut = _proxy.CutAfterNextRequestContaining(_key);
        (await client.SendAsync("PING")).Text.ShouldBe("PONG");

        var lost = client.SendAsync("SET", _key, new string('x', 100_000));

        await cut.WaitAsync(DefaultTimeout);
        await lost.ShouldThrowAsync<IOException>();
        (await GetStoredValueAsync())!.Length.ShouldBe(100_000);
        (await other.SendAsync("SET", _key, "again")).Text.ShouldBe("OK");
    }

    [Fact]
    public async Task New_connections_are_refused_until_AcceptConnections_is_called()
    {
        await using var open = await ConnectAsync();
        await open.SendAsync("PING");

        await _proxy.RefuseConnectionsAsync();

        await Should.ThrowAsync<SocketException>(ConnectAsync);
        (await open.SendAsync("PING")).Text.ShouldBe("PONG");

        _proxy.AcceptConnections();
        await using var later = await ConnectAsync();
        (await later.SendAsync("PING")).Text.ShouldBe("PONG");
    }

    [Fact]
    public async Task Command_sent_before_the_client_disconnects_still_runs()
    {
        _proxy.DelayToServer = TimeSpan.FromMilliseconds(50);
        _proxy.HoldReplies();
        var client = await ConnectAsync();
        var reply = client.SendAsync("SET", _key, "value");
        await client.DisposeAsync();

        await Should.ThrowAsync<Exception>(() => reply);
        await Eventually.BecomesTrueAsync(async () => await GetStoredValueAsync() == "value", "the command ran");
    }

    [Fact]
    public async Task Disposing_the_proxy_closes_connections_and_cancels_a_pending_cut()
    {
        await using var client = await ConnectAsync();
        var cut = _proxy.CutAfterNextRequestContaining(_key);

        await _proxy.DisposeAsync();

        await Should.ThrowAsync<OperationCanceledException>(() => cut);
        await Should.ThrowAsync<IOException>(() => client.SendAsync("PING"));
    }

    [Fact]
    public async Task Held_request_of_a_disconnected_client_runs_after_requests_of_a_later_connection()
    {
        await using var client = await ConnectAsync();
        var connection = await GetSingleConnectionAsync();
        connection.HoldRequests();
        var late = client.SendAsync("APPEND", _key, "late");
        await Eventually.BecomesTrueAsync(() => _proxy.Requests == 1, "the proxy has the request");

        connection.CutClient();

        await late.ShouldThrowAsync<IOException>();
        await using var next = await ConnectAsync();
        await next.SendAsync("APPEND", _key, "early, ");
        connection.PassRequests();
        await Eventually.BecomesTrueAsync(async () => await GetStoredValueAsync() == "early, late", "the held request ran");
    }

    [Fact]
    public async Task Faults_on_one_connection_do_not_affect_a_later_connection()
    {
        await using var client = await ConnectAsync();
        var connection = await GetSingleConnectionAsync();
        await using var next = await ConnectAsync();

        connection.HoldReplies();

        var pending = client.SendAsync("SET", _key, "value");
        await Eventually.BecomesTrueAsync(async () => (await next.SendAsync("GET", _key)).Text == "value", "the command ran");
        connection.Drop();
        await pending.ShouldThrowAsync<IOException>();
        (await next.SendAsync("PING")).Text.ShouldBe("PONG");
    }

    [Fact]
    public async Task Faults_have_no_effect_on_a_closed_connection()
    {
        await using var client = await ConnectAsync();
        var connection = await GetSingleConnectionAsync();

        await _proxy.DisposeAsync();

        Should.NotThrow(connection.CutClient);
        Should.NotThrow(connection.Drop);
    }

    private async Task<OpenConnection> GetSingleConnectionAsync()
    {
        await Eventually.BecomesTrueAsync(() => _proxy.GetOpenConnections().Count > 0, "the proxy has the connection");
        return _proxy.GetOpenConnections().ShouldHaveSingleItem();
    }

    private Task<RespConnection> ConnectAsync() => RespConnection.OpenAsync(_proxy.Port, password: null, DefaultTimeout);

    private async Task<string?> GetStoredValueAsync() => (await redis.Server.CliAsync("GET", _key)).Text;
}
