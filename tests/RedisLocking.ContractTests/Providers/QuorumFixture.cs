using System.Globalization;
using RedisLocking.ContractTests.Deadlocks;
using RedisLocking.ContractTests.Flows;
using RedisLocking.ContractTests.Kinds;
using RedisLocking.ContractTests.MinHolds;
using RedisLocking.ContractTests.MultiLocks;
using RedisLocking.ContractTests.Mutexes;
using RedisLocking.TestSupport;

namespace RedisLocking.ContractTests.Providers;

/// <summary>Supplies the quorum provider on three independent Redis servers. It supports only mutexes, individually or with AllOf.</summary>
public sealed class QuorumFixture : ProviderFixture
{
    private static readonly HashSet<Type> SupportedContracts =
    [
        typeof(MutexContract<>), typeof(EveryKindContract<>), typeof(AllOfContract<>),
        typeof(DeadlockContract<>), typeof(MinHoldContract<>), typeof(ShareHeldContract<>),
    ];

    private readonly List<VendorRedis> _servers = [];
    private int _testCount;

    public override Type ProviderType => typeof(RedisQuorumLockProvider);

    public override bool Supports(Type contract) => SupportedContracts.Contains(contract);

    public override IReadOnlyList<HeldAs> Kinds => [HeldAs.Mutex];

    public override async ValueTask InitializeAsync()
    {
        // Each member of the quorum is a single server, so replace a profile that has hash slots.
        var profile = VendorProfile.Selected.HasSlots ? VendorProfile.Standalone : VendorProfile.Selected;
        for (var server = 0; server < 3; server++)
            _servers.Add(await VendorRedis.StartAsync(profile));
    }

    public override async ValueTask DisposeAsync()
    {
        foreach (var server in _servers)
            await server.DisposeAsync();
        await base.DisposeAsync();
    }

    public override TestedProvider Create(DeadlockOptions deadlocks) => new TestedQuorumProvider(_servers, new RedisLockOptions
    {
        Quorum = [.. _servers.Select(server => server.ConnectionString)],
        KeyPrefix = "test-" + Interlocked.Increment(ref _testCount).ToString(CultureInfo.InvariantCulture),
        Deadlocks = deadlocks,
        OperationDeadline = TimeSpan.FromSeconds(30),
    });

    private sealed class TestedQuorumProvider(List<VendorRedis> servers, RedisLockOptions options) : TestedProvider
    {
        private readonly RedisQuorumLockProvider _locks = new(options);
        private readonly RedisQuorumLockProvider _otherLocks = new(options);

        public override ILockProvider Locks => _locks;

        public override ILockProvider OtherLocks => _otherLocks;

        public override ILockAdministration Administration => throw new NotSupportedException("The quorum provider does not support administration.");

        public override ILockAdministration OtherAdministration => Administration;

        public override async ValueTask ConnectAsync()
        {
            await _locks.InitializeAsync();
            foreach (var locks in new[] { _locks, _otherLocks })
                await (await locks.Mutex("connect").AcquireAsync(TimeSpan.Zero)).DisposeAsync();
        }

        // A server that has rejected a waiting caller records that in a key next to the lock.
        public override async Task<bool> HasWaiterAsync(LockName name)
        {
            var replies = await Task.WhenAll(servers.Select(server => server.Primaries[0].CliAsync("KEYS", $"{options.KeyPrefix}:{{{name}}}:*")));
            return Array.Exists(replies, keys => keys.Items.Count > 0);
        }

        public override Task PassAsync(TimeSpan time) => Task.Delay(time);

        public override ValueTask DisposeLocksAsync() => _locks.DisposeAsync();

        // Dispose synchronously, to avoid waiting for leases that a test left held.
        public override ValueTask DisposeAsync()
        {
            _locks.Dispose();
            _otherLocks.Dispose();
            return ValueTask.CompletedTask;
        }
    }
}
