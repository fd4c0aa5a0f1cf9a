using RedisLocking.TestSupport;

namespace RedisLocking.Tests.Waiting;

/// <summary>One whose answers are lost, and others beside it, on a server of their own.</summary>
public abstract class UnansweredTests : DedicatedRedisTestBase
{
    // A TTL that ends nothing while a test runs: what is freed was freed by somebody.
    protected static readonly TimeSpan Ttl = TimeSpan.FromHours(1);

    private protected Peer Others { get; private set; } = null!;

    private protected Peer Peer { get; private set; } = null!;

    public override async ValueTask InitializeAsync()
    {
        await base.InitializeAsync();
        Others = DisposeAfterTest(await Peer.OpenAsync(Server));
        Peer = DisposeAfterTest(await Peer.OpenAsync(Server, configure: options => (options.Ttl, options.OperationDeadline) = (Ttl, TimeSpan.FromSeconds(8))));
    }

}
