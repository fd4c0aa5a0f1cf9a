using RedisLocking.TestSupport;

namespace RedisLocking.Tests.Waiting;

/// <summary>Verifies that wake channel messages aren't trusted. An unexpected handoff is released, and a malformed message is ignored.</summary>
/// <remarks>A handoff message has the form <c>v1 TOKEN WINDOW_MS LEASE_ID LOCK_KEY</c>.</remarks>
[Tier.Redis]
public sealed class ForeignMessageTests(RedisServerFixture redis)
{
    private static readonly TimeSpan LongWait = TimeSpan.FromMinutes(5);

    private readonly string _prefix = Providers.NewPrefix();

    private RedisServer Server => redis.Server;

    [Theory]
    [InlineData("order:42", "order:42")]
    [InlineData("a name with spaces", "a name with spaces")]
    [InlineData("}{%", "%7D%7B%25")]
    public async Task Handoff_without_a_waiter_is_released_immediately(string name, string escaped)
    {
        await using var peer = await Peer.OpenAsync(Server, _prefix);
        var key = $"{_prefix}:{{{escaped}}}";
        var id = await SendHandoffAsync(peer, key);

        await Eventually.BecomesTrueAsync(async () => (await Server.CliAsync("EXISTS", key)).Number == 0, $"the handoff to {id} was released");

        await using var lease = await peer.Locks.Mutex(name).TryAcquireAsync().WithTestTimeout();
        lease.ShouldNotBeNull();
    }

    [Fact]
    public async Task Handoff_without_a_waiter_goes_to_the_next_waiter_in_the_queue()
    {
        await using var peer = await Peer.OpenAsync(Server, _prefix);
        await using var next = await Peer.OpenAsync(Server, _prefix);
        var key = $"{_prefix}:{{order:42}}";
        var id = $"v1/x/1/{peer.ProviderId}/999";
        await Server.CliAsync("SET", key, id, "PX", "600000");
        var waiting = next.Locks.Mutex("order:42").AcquireAsync(LongWait).AsTask();
        await Server.UntilQueuedAsync(key);

        await Server.CliAsync("PUBLISH", peer.WakeChannel, $"v1 5 1000 {id} {key}");

        await using var lease = await waiting.WithTestTimeout();
        (await Server.CliAsync("GET", key)).Text.ShouldBe(lease.LeaseId);
    }

    [Fact]
    public async Task Handoff_message_for_an_ID_that_does_not_hold_the_lock_changes_nothing()
    {
        await using var peer = await Peer.OpenAsync(Server, _prefix);
        await using var holder = await peer.Locks.Mutex("order:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var key = $"{_prefix}:{{order:42}}";

        (await Server.CliAsync("PUBLISH", peer.WakeChannel, $"v1 5 1000 v1/x/1/{peer.ProviderId}/999 {key}")).Number.ShouldBe(1);
        await ShouldReleaseUnexpectedHandoffAsync(peer);

        (await Server.CliAsync("GET", key)).Text.ShouldBe(holder.LeaseId);
        holder.ThrowIfLost();
    }

    [Theory]
    [InlineData("")]
    [InlineData("garbage")]
    [InlineData("v2 5 1000 ID KEY")]
    [InlineData("v1 five 1000 ID KEY")]
    [InlineData("v1 5 soon ID KEY")]
    [InlineData("v1 -5 1000 ID KEY")]
    [InlineData("v1 5 1000 ID")]
    [InlineData("v1 5 1000 ID ")]
    [InlineData("v1 5 1000 ID x")]
    [InlineData("v1 5 1000 ID PREFIX")]
    [InlineData("v1 5 1000 ID PREFIX:token")]
    [InlineData("v1 5 1000 ID PREFIX:{}")]
    [InlineData("v1 5 1000 ID a-foreign-lock-key-that-is-longer-than-the-prefix")]
    public async Task Malformed_handoff_message_is_ignored(string message)
    {
        await using var peer = await Peer.OpenAsync(Server, _prefix);
        var id = $"v1/x/1/{peer.ProviderId}/998";
        var key = $"{_prefix}:{{order:42}}";
        await Server.CliAsync("SET", key, id, "PX", "600000");
        message = message.Replace("ID", id).Replace("KEY", key).Replace("PREFIX", _prefix);

        (await Server.CliAsync("PUBLISH", peer.WakeChannel, message)).Number.ShouldBe(1);
        await ShouldReleaseUnexpectedHandoffAsync(peer);

        (await Server.CliAsync("GET", key)).Text.ShouldBe(id);
        peer.Locks.SweepCount.ShouldBe(0);
    }

    /// <summary>Verifies that the process is still subscribed and has handled all previous messages.</summary>
    private async Task ShouldReleaseUnexpectedHandoffAsync(Peer peer)
    {
        var key = $"{_prefix}:{{{Guid.NewGuid():N}}}";
        await SendHandoffAsync(peer, key);
        await Eventually.BecomesTrueAsync(async () => (await Server.CliAsync("EXISTS", key)).Number == 0, "a later handoff was released");
    }

    private async Task<string> SendHandoffAsync(Peer peer, string key)
    {
        var id = $"v1/x/1/{peer.ProviderId}/999";
        await Server.CliAsync("SET", key, id, "PX", "600000");
        (await Server.CliAsync("PUBLISH", peer.WakeChannel, $"v1 5 1000 {id} {key}")).Number.ShouldBe(1);
        return id;
    }
}
