using RedisLocking.Scripting;
using RedisLocking.Tests.Waiting;
using RedisLocking.TestSupport;

namespace RedisLocking.Tests.Scripting;

/// <summary>
/// Verifies that releasing with the server's native delete command has the same results as the script. By default, the clock is frozen, so hold
/// times are short.
/// </summary>
[Tier.Redis]
public sealed class NativeDeleteTests(RedisServerFixture redis) : IAsyncDisposable
{
    private const string DelexRequest = "*4\r\n$5\r\nDELEX";

    private readonly string _prefix = Providers.NewPrefix();
    private readonly ManualTime _time = new();
    private readonly SimulatedNativeDelete _delete = new("DELEX");
    private readonly List<RedisLockProvider> _opened = [];

    private TcpProxy Network => field ??= TcpProxy.Start(redis.Server.Port, _delete);

    private string Key => $"{_prefix}:{{order:42}}";

    public async ValueTask DisposeAsync()
    {
        foreach (var locks in _opened)
            locks.Dispose();
        await Network.DisposeAsync();
    }

    [Theory]
    [InlineData("DELEX")]
    [InlineData("DELIFEQ")]
    public async Task Uncontended_lock_costs_one_script_and_one_native_delete(string command)
    {
        _delete.Command = command;
        var locks = await OpenAsync();
        var deletesBefore = _delete.Calls;
        var scriptCallsBefore = Network.ScriptCalls;

        await AcquireAndReleaseAsync(locks);

        (_delete.Calls - deletesBefore).ShouldBe(1);

        // The proxy counts the native delete as a script call too.
        (Network.ScriptCalls - scriptCallsBefore).ShouldBe(2);
    }

    [Fact]
    public async Task Native_delete_is_not_sent_to_a_server_that_does_not_support_it()
    {
        _delete.Command = null;
        var locks = await OpenAsync();

        for (var round = 0; round < 5; round++)
            await AcquireAndReleaseAsync(locks);

        _delete.CommandInfoCalls.ShouldBePositive();
        _delete.Calls.ShouldBe(0);
    }

    [Theory]
    [InlineData("NOPERM this user has no permissions to run the 'delex' command")]
    [InlineData("ERR unsupported command 'DELEX'")]
    public async Task Rejected_native_delete_is_tried_at_most_once_per_probe(string error)
    {
        _delete.Error = error;
        var locks = await OpenAsync();

        for (var round = 0; round < 5; round++)
            await AcquireAndReleaseAsync(locks);

        _delete.Calls.ShouldBeInRange(1, _delete.CommandInfoCalls);
    }

    [Theory]
    [InlineData("ERR unknown command 'DELEX'", 1)]
    [InlineData("NOPERM this user has no permissions to run the 'delex' command", 1)]
    [InlineData("READONLY You can't write against a read only replica.", 3)]
    [InlineData("TRYAGAIN Multiple keys request during rehashing of slot", 3)]
    public async Task Native_delete_is_disabled_only_after_a_permanent_error(string error, int expected)
    {
        var locks = await OpenAsync();
        var deletesBefore = _delete.Calls;
        var probesBefore = _delete.CommandInfoCalls;
        _delete.Error = error;

        for (var round = 0; round < 3; round++)
            await AcquireAndReleaseAsync(locks);

        // After READONLY, the search for a primary can repeat the probe, whose trial also counts as a call.
        (_delete.Calls - deletesBefore).ShouldBeInRange(expected, expected + _delete.CommandInfoCalls - probesBefore);
    }

    [Fact]
    [Tier.System]
    public async Task Native_delete_of_the_new_server_is_used_after_a_failover()
    {
        _delete.Command = null;
        var locks = Open(time: TimeProvider.System);
        await AcquireAndReleaseAsync(locks);

        _delete.Command = "DELIFEQ";
        Network.DropConnections();

        await Eventually.BecomesTrueAsync(async () => await locks.IsGrantingAsync() && _delete.Calls > 3, "releases use the command");
    }

    [Fact]
    [Tier.System]
    public async Task Native_delete_is_not_retried_on_a_proxy_that_closes_the_connection()
    {
        var cut = Network.CutAfterNextRequestContaining(DelexRequest);
        var locks = Open(time: TimeProvider.System);
        await Eventually.BecomesTrueAsync(async () => await locks.IsGrantingAsync() && cut.IsCompleted, "the trial call lost its connection");
        await Eventually.BecomesTrueAsync(locks.IsGrantingAsync, "the client is connected again");

        for (var round = 0; round < 5; round++)
            await AcquireAndReleaseAsync(locks);

        _delete.CommandInfoCalls.ShouldBe(1);
        _delete.Calls.ShouldBe(1);
    }

    [Fact]
    [Tier.System]
    public async Task Native_delete_is_not_retried_on_a_proxy_that_closes_the_connection_after_a_server_upgrade()
    {
        _delete.Command = null;
        var locks = Open(time: TimeProvider.System);
        await AcquireAndReleaseAsync(locks);
        var cut = Network.CutAfterNextRequestContaining(DelexRequest);
        _delete.Command = "DELEX";
        Network.DropConnections();
        await Eventually.BecomesTrueAsync(async () => await locks.IsGrantingAsync() && cut.IsCompleted, "the trial call lost its connection");
        await Eventually.BecomesTrueAsync(locks.IsGrantingAsync, "the client is connected again");

        for (var round = 0; round < 5; round++)
            await AcquireAndReleaseAsync(locks);

        _delete.Calls.ShouldBe(1);
    }

    [Theory]
    [InlineData("$COMMAND=")]
    [InlineData("$DELEX=")]
    public async Task Release_works_when_the_command_map_of_the_client_disables_a_command(string commandMap)
    {
        var locks = Open(options => options.ConnectionString += "," + commandMap);

        for (var round = 0; round < 5; round++)
            await AcquireAndReleaseAsync(locks);
    }

    [Fact]
    public async Task Lock_with_waiters_is_handed_off_and_the_next_releases_skip_native_delete()
    {
        var locks = await OpenAsync();
        await using var other = await Peer.OpenAsync(redis.Server, _prefix);
        var lease = await locks.Mutex("order:42").AcquireAsync(TimeSpan.Zero);
        var waiting = SeparateAsyncFlow.RunAsync(() => other.Locks.Mutex("order:42").AcquireAsync(TimeSpan.FromMinutes(1)).AsTask());
        await other.UntilJoinedAsync();
        var deletesBefore = _delete.Calls;

        (await lease.ReleaseAsync()).ShouldBeTrue();

        (await locks.Mutex("order:42").TryAcquireAsync()).ShouldBeNull();
        await (await waiting.WithTestTimeout()).ReleaseAsync();

        // The native delete missed because the lock had a waiter, so the following releases use the script before it's tried again.
        for (var round = 0; round < NativeDelete.SkipCountAfterMiss; round++)
            await AcquireAndReleaseAsync(locks);
        _delete.Calls.ShouldBe(deletesBefore + 1);
        await AcquireAndReleaseAsync(locks);
        _delete.Calls.ShouldBe(deletesBefore + 2);
    }

    [Fact]
    public async Task Lock_that_was_acquired_from_the_queue_skips_native_delete()
    {
        var locks = await OpenAsync();
        await using var other = await Peer.OpenAsync(redis.Server, _prefix);

        // Acquire another lock to get the provider's ID, which is the fourth segment of a lease ID and identifies its wake channel.
        await using var own = await locks.Mutex("own").AcquireAsync(TimeSpan.Zero);
        var channel = $"{_prefix}:wake:{own.LeaseId.Split('/')[3]}";
        await Eventually.BecomesTrueAsync(
            async () => (await redis.Server.CliAsync("PUBSUB", "CHANNELS", channel)).Items.Count == 1, "the provider is subscribed");
        var held = await other.Locks.Mutex("order:42").AcquireAsync(TimeSpan.Zero);
        var waiting = SeparateAsyncFlow.RunAsync(() => locks.Mutex("order:42").AcquireAsync(TimeSpan.FromMinutes(1)).AsTask());
        await Eventually.BecomesTrueAsync(async () => await other.Locks.Administration.FindAsync("order:42") is { Waiters: 1 }, "the waiter is in the queue");
        await held.ReleaseAsync();
        var lease = await waiting.WithTestTimeout();
        var deletesBefore = _delete.Calls;

        (await lease.ReleaseAsync()).ShouldBeTrue();

        _delete.Calls.ShouldBe(deletesBefore);
    }

    [Fact]
    public async Task Lock_with_a_long_hold_time_skips_native_delete()
    {
        var locks = await OpenAsync();
        var lease = await locks.Mutex("order:42").AcquireAsync(TimeSpan.Zero);
        var deletesBefore = _delete.Calls;
        _time.Advance(TimeSpan.FromMilliseconds(50));

        (await lease.ReleaseAsync()).ShouldBeTrue();

        _delete.Calls.ShouldBe(deletesBefore);
    }

    [Theory]
    [InlineData("SET")]
    [InlineData("RPUSH")]
    public async Task Native_delete_of_a_lost_lease_deletes_nothing(string write)
    {
        var locks = await OpenAsync();
        var lease = await locks.Mutex("order:42").AcquireAsync(TimeSpan.Zero);
        await redis.Server.CliAsync("DEL", Key);
        await redis.Server.CliAsync(write, Key, "v1/other/1/x/1");
        var deletesBefore = _delete.Calls;

        (await lease.ReleaseAsync()).ShouldBeFalse();

        _delete.Calls.ShouldBe(deletesBefore + 1);
        (await redis.Server.GetKeysAsync(_prefix)).ShouldContain(Key);
    }

    [Fact]
    [Tier.System]
    public async Task Lost_reply_to_a_native_delete_is_reported_as_an_outage_rather_than_a_lost_lease()
    {
        var locks = await OpenAsync();
        var lease = await locks.Mutex("order:42").AcquireAsync(TimeSpan.Zero);
        var cut = Network.CutAfterNextRequestContaining(DelexRequest);

        await Should.ThrowAsync<LockUnavailableException>(() => lease.ReleaseAsync().WithTestTimeout());

        await cut.WithTestTimeout();
        (await redis.Server.GetKeysAsync(_prefix)).ShouldNotContain(Key);
    }

    [Fact]
    public async Task Native_delete_is_used_for_session_locks_but_not_for_leaders_or_permits()
    {
        var locks = await OpenAsync();
        var deletesBefore = _delete.Calls;

        (await (await locks.Election("billing").CampaignAsync("first")).ResignAsync()).ShouldBeTrue();
        (await (await locks.Semaphore("pool", 2).AcquireAsync(TimeSpan.Zero)).ReleaseAsync()).ShouldBeTrue();
        _delete.Calls.ShouldBe(deletesBefore);

        await using (var session = await locks.OpenSessionAsync())
        {
            (await (await session.Mutex("order:42").AcquireAsync(TimeSpan.Zero)).ReleaseAsync()).ShouldBeTrue();
            _delete.Calls.ShouldBe(deletesBefore + 1);
        }

        (await redis.Server.GetKeysAsync(_prefix)).ShouldBe([$"{_prefix}:token"]);
    }

    [Fact]
    public async Task Native_delete_is_used_with_RestartHoldOff()
    {
        var locks = Open(options => options.RestartHoldOff = TimeSpan.FromMinutes(1));
        await locks.InitializeAsync();
        await locks.UntilProbesCompleteAsync();
        var deletesBefore = _delete.Calls;

        await AcquireAndReleaseAsync(locks);

        (_delete.Calls - deletesBefore).ShouldBe(1);
    }

    private async Task AcquireAndReleaseAsync(RedisLockProvider locks)
    {
        var lease = await locks.Mutex("order:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        (await lease.ReleaseAsync().WithTestTimeout()).ShouldBeTrue();
        (await redis.Server.CliAsync("EXISTS", Key)).Number.ShouldBe(0);
    }

    private async Task<RedisLockProvider> OpenAsync()
    {
        var locks = Open();
        await locks.WarmUpAsync();
        return locks;
    }

    private RedisLockProvider Open(Action<RedisLockOptions>? configure = null, TimeProvider? time = null)
    {
        var locks = Providers.Open(
            Network.Endpoint,
            options =>
            {
                options.KeyPrefix = _prefix;
                options.OperationDeadline = TestTimeouts.ServerCall;
                configure?.Invoke(options);
            },
            time ?? _time);
        _opened.Add(locks);
        return locks;
    }
}
