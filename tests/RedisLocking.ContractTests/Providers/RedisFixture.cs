using System.Globalization;
using RedisLocking.TestSupport;

namespace RedisLocking.ContractTests.Providers;

/// <summary>
/// Supplies the Redis provider on the servers of <see cref="VendorProfile.Selected"/>, with dedicated servers for each test class and a separate key
/// prefix for each test.
/// </summary>
public class RedisFixture : ProviderFixture
{
    private VendorRedis? _server;
    private int _testCount;

    public override Type ProviderType => typeof(RedisLockProvider);

    protected virtual VendorProfile Profile => VendorProfile.Selected;

    public override async ValueTask InitializeAsync() => _server = await VendorRedis.StartAsync(Profile);

    public override async ValueTask DisposeAsync()
    {
        if (_server is not null)
            await _server.DisposeAsync();
        await base.DisposeAsync();
        GC.SuppressFinalize(this);
    }

    public override TestedProvider Create(DeadlockOptions deadlocks) => new TestedRedisProvider(_server!, new RedisLockOptions
    {
        ConnectionString = _server!.ConnectionString,
        KeyPrefix = "test-" + Interlocked.Increment(ref _testCount).ToString(CultureInfo.InvariantCulture),
        Deadlocks = deadlocks,
        OperationDeadline = TimeSpan.FromSeconds(30),

        // Differs from the default, so that tests can detect whether the provider's TTL is used.
        Ttl = TimeSpan.FromSeconds(37),
    });

    private sealed class TestedRedisProvider(VendorRedis server, RedisLockOptions options) : TestedProvider
    {
        private readonly RedisLockProvider _locks = new(options);
        private readonly RedisLockProvider _otherLocks = new(options);

        public override ILockProvider Locks => _locks;

        public override ILockProvider OtherLocks => _otherLocks;

        public override ILockAdministration Administration => _locks.Administration;

        public override ILockAdministration OtherAdministration => _otherLocks.Administration;

        public override TimeSpan Ttl => options.Ttl;

        public override async ValueTask ConnectAsync()
        {
            foreach (var locks in new[] { _locks, _otherLocks })
                await (await locks.Mutex("connect").AcquireAsync(TimeSpan.Zero)).DisposeAsync();

            await Eventually.BecomesTrueAsync(AreBothSubscribedAsync, "both providers are subscribed to forced releases");
        }

        public override Task PassAsync(TimeSpan time)
        {
            RunningTest.RequireTier(TestTier.System, "waits in real time (mark the test with [TimedFact] or [TimedTheory])");
            return Task.Delay(time);
        }

        public override ValueTask DisposeLocksAsync() => _locks.DisposeAsync();

        // Dispose synchronously, to avoid waiting for leases that a test left held.
        public override ValueTask DisposeAsync()
        {
            _locks.Dispose();
            _otherLocks.Dispose();
            return ValueTask.CompletedTask;
        }

        private async Task<bool> AreBothSubscribedAsync()
        {
            var channel = $"{options.KeyPrefix}:wake:forced";
            var replies = await Task.WhenAll(server.Servers.Select(node => node.CliAsync("PUBSUB", "NUMSUB", channel)));

            // Each reply is [channel, count]. The total can exceed 2, because in a Cluster, a client can be subscribed on two nodes.
            return replies.Sum(reply => reply.Items[1].Number) >= 2;
        }
    }
}
