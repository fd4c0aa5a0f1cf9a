using RedisLocking.Tests.Waiting;
using RedisLocking.TestSupport;
using RedisLocking.Waiting;

namespace RedisLocking.Tests.Administration;

/// <summary>Tests the format of the message that reports a forced release, which processes of different versions share.</summary>
[Tier.Redis]
public sealed class ForcedReleaseMessageTests : DedicatedRedisTestBase
{
    [Fact]
    public async Task Forced_release_publishes_the_database_token_and_key()
    {
        await using var peer = await Peer.OpenAsync(Server, configure: options => options.ConnectionString += ",defaultDatabase=3");
        await using var subscriber = await Server.ConnectAsync();
        await subscriber.SendAsync("SUBSCRIBE", "locks:wake:forced");
        await using var lease = await peer.Locks.Mutex("document:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();

        var forced = (await peer.Locks.Administration.ForceReleaseAsync("document:42").WithTestTimeout()).ShouldNotBeNull();

        // A Pub/Sub message consists of its type, its channel, and its payload.
        (await subscriber.ReadAsync()).Texts[2].ShouldBe($"v2 3 {forced.FencingToken} locks:{{document:42}}");
    }

    [Fact]
    public void Copy_without_a_database_that_version_0_13_also_publishes_is_ignored() =>
        ForcedReleaseMessage.TryParse("v1 017 locks:{document:42}", out _).ShouldBeFalse();
}
