using RedisLocking.TestSupport;

namespace RedisLocking.Tests.Waiting;

/// <summary>Base class for tests with a dedicated server, one process whose replies can be lost, and a competing process.</summary>
public abstract class LostReplyTestBase : DedicatedRedisTestBase
{
    // This TTL doesn't expire during a test, so a lock that becomes free must have been released.
    protected static readonly TimeSpan Ttl = TimeSpan.FromHours(1);

    private protected Peer Others { get; private set; } = null!;

    private protected Peer Peer { get; private set; } = null!;

    public override async ValueTask InitializeAsync()
    {
        await base.InitializeAsync();
        Others = DisposeAfterTest(await Peer.OpenAsync(Server));
        Peer = DisposeAfterTest(await Peer.OpenAsync(Server, configure: options =>
        {
            options.Ttl = Ttl;
            options.OperationDeadline = TimeSpan.FromSeconds(8);
        }));
    }

}
