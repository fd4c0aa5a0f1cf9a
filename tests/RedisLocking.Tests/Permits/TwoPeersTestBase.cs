using RedisLocking.Tests.Waiting;
using RedisLocking.TestSupport;

namespace RedisLocking.Tests.Permits;

/// <summary>
/// Base class for tests with two processes and one lock. The clock of <see cref="Here"/> is frozen, so a turn ends only when the test advances it.
/// </summary>
public abstract class TwoPeersTestBase(RedisServerFixture redis) : IAsyncLifetime
{
    private protected static readonly TimeSpan LongWait = TimeSpan.FromMinutes(5);

    private protected string Prefix { get; } = Providers.NewPrefix();

    /// <summary>Gets the clock of <see cref="Here"/>. It's in the past, so <see cref="Elsewhere"/> is the newer provider.</summary>
    private protected ManualTime Time { get; } = new(new DateTimeOffset(2020, 1, 1, 0, 0, 0, TimeSpan.Zero));

    private protected Peer Here { get; private set; } = null!;

    private protected Peer Elsewhere { get; private set; } = null!;

    private protected RedisServer Server => redis.Server;

    private protected string Key => $"{Prefix}:{{smtp}}";

    public async ValueTask InitializeAsync()
    {
        Here = await Peer.OpenAsync(Server, Prefix, time: Time);
        Elsewhere = await Peer.OpenAsync(Server, Prefix);
    }

    public async ValueTask DisposeAsync()
    {
        await Here.DisposeAsync();
        await Elsewhere.DisposeAsync();
        GC.SuppressFinalize(this);
    }

    /// <summary>Creates a lock of the specified kind.</summary>
    /// <param name="peer">The process.</param>
    /// <param name="kind">The name of the kind in metrics.</param>
    /// <param name="permits">The size of a semaphore.</param>
    /// <param name="options">The options of the lease.</param>
    private protected static IDistributedLock CreateLock(Peer peer, string kind, int permits = 1, LeaseOptions? options = null) => kind switch
    {
        "mutex" => peer.Locks.Mutex("smtp", options),
        "read" => peer.Locks.ReadLock("smtp", options),
        "write" => peer.Locks.WriteLock("smtp", options),
        _ => peer.Locks.Semaphore("smtp", permits, options),
    };

    /// <summary>Requests the lock immediately and waits for it, up to the test timeout.</summary>
    private protected static Task<ILockLease> WaitAsync(Peer peer, string kind, int permits = 1, LeaseOptions? options = null) =>
        CreateLock(peer, kind, permits, options).AcquireAsync(LongWait).AsTask().WithTestTimeout();

    /// <summary>Waits for the lease, releases it, and returns its fencing token.</summary>
    private protected static async Task<FencingToken> AwaitAndReleaseAsync(Task<ILockLease> waiting)
    {
        await using var lease = await waiting;
        return lease.FencingToken;
    }

    /// <summary>Advances the clock of <see cref="Here"/> by the default time for which a process can pass a lock among its own callers.</summary>
    private protected void EndTurn() => Time.Advance(new RedisLockOptions().LocalPassBudget);

    private protected Task UntilFreeAsync() =>
        Eventually.BecomesTrueAsync(async () => await Server.GetKeysAsync(Prefix) is [_], "only the token counter is left");
}
