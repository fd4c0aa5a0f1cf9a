using System.Globalization;
using RedisLocking.Tests.Waiting;
using RedisLocking.TestSupport;

namespace RedisLocking.Tests.Administration;

/// <summary>Tests forced releases between processes of this version and of the first release, whose messages don't identify the logical database.</summary>
[Tier.Redis]
public sealed class LegacyForcedReleaseTests : DedicatedRedisTestBase
{
    private const string Name = "document:42";
    private const string Key = "locks:{document:42}";
    private const string Channel = "locks:wake:forced";

    // Renewals occur every 20 minutes, so a holder that detects the loss sooner must have been notified.
    private static readonly TimeSpan Ttl = TimeSpan.FromHours(1);

    [Theory]
    [InlineData(0)]
    [InlineData(3)]
    public async Task Forced_release_by_the_first_release_is_detected_by_a_current_holder(int database)
    {
        await using var peer = await OpenAsync(database);
        await using var lease = await peer.Locks.Mutex(Name).AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        await using var administrator = await Server.ConnectAsync();
        await administrator.SendAsync("SELECT", database.ToString(CultureInfo.InvariantCulture));

        // Simulate a forced release by the first release, which deletes the key and publishes a v1 message.
        await administrator.SendAsync("DEL", Key);
        await PublishLegacyMessageAsync(administrator, lease);

        await lease.Lost.WaitForCancellationAsync();
    }

    [Fact]
    [NotOnGarnet]
    public async Task Forced_release_by_the_first_release_in_another_database_does_not_affect_the_lease()
    {
        await using var peer = await OpenAsync(database: 1);
        await using var lease = await peer.Locks.Mutex(Name).AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var before = await Server.CountScriptsRunAsync();

        await using (var administrator = await Server.ConnectAsync())
            await PublishLegacyMessageAsync(administrator, lease);

        await Server.UntilScriptRunAsync(before);
        await peer.Locks.Administration.FindAsync(Name).WithTestTimeout(); // Redis replies to this call after the previous check.
        lease.ThrowIfLost();
    }

    // The first release expects a message with three parts, where the first part is v1 and the second is an integer.
    [Fact]
    public async Task Forced_release_publishes_a_message_that_the_first_release_can_parse()
    {
        await using var peer = await OpenAsync(database: 3);
        await using var subscriber = await Server.ConnectAsync();
        await subscriber.SendAsync("SUBSCRIBE", Channel);
        await using var lease = await peer.Locks.Mutex(Name).AcquireAsync(TimeSpan.Zero).WithTestTimeout();

        var forced = (await peer.Locks.Administration.ForceReleaseAsync(Name).WithTestTimeout()).ShouldNotBeNull();

        // A Pub/Sub message consists of its type, its channel, and its payload.
        var currentMessage = (await subscriber.ReadAsync()).Texts[2]!;
        var legacyMessage = (await subscriber.ReadAsync()).Texts[2]!;
        currentMessage.ShouldBe($"v2 3 {forced.FencingToken} {Key}");
        currentMessage.Split(' ', 3)[0].ShouldNotBe("v1");
        var parts = legacyMessage.Split(' ', 3);
        parts[0].ShouldBe("v1");
        FencingToken.Parse(parts[1], CultureInfo.InvariantCulture).ShouldBe(forced.FencingToken);
        parts[2].ShouldBe(Key);
    }

    private static async Task PublishLegacyMessageAsync(RespConnection administrator, ILockLease lease) =>
        (await administrator.SendAsync("PUBLISH", Channel, $"v1 {lease.FencingToken.Value + 1} {Key}")).Number.ShouldBe(1);

    private Task<Peer> OpenAsync(int database) => Peer.OpenAsync(
        Server,
        configure: options =>
        {
            options.ConnectionString += $",defaultDatabase={database}";
            options.Ttl = Ttl;
        });
}
