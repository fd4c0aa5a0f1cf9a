using RedisLocking.Scripting;
using RedisLocking.Tests.Connections;
using RedisLocking.TestSupport;

namespace RedisLocking.Tests.Availability;

/// <summary>Verifies that an outage holds back only the calls that it affects. The clock is frozen, so a call that waited would never complete.</summary>
[Tier.System]
public sealed class ClusterIsolationTests : IAsyncLifetime
{
    private const string AffectedLock = "affected";

    private static readonly int AffectedSlot = HashSlot.FromKey(AffectedLock);

    private readonly ManualTime _time = new();
    private RedisCluster _cluster = null!;
    private RedisLockProvider _locks = null!;
    private RedisServer _affectedNode = null!;

    public async ValueTask InitializeAsync()
    {
        _cluster = await RedisCluster.StartAsync(primaries: 3, withReplicas: false, nodeTimeout: TimeSpan.FromMinutes(5));
        _affectedNode = await _cluster.GetPrimaryAsync(AffectedSlot);
        _locks = new RedisLockProvider(new RedisLockOptions { ConnectionString = _cluster.ConnectionString }, _time);
        await _locks.AcquireAndReleaseAsync(AffectedLock).WithTestTimeout();
        await _locks.UntilProbesCompleteAsync();
    }

    public async ValueTask DisposeAsync()
    {
        // Asynchronous disposal would wait for the pending calls, whose deadlines never pass.
        ((IDisposable)_locks).Dispose();
        await _cluster.DisposeAsync();
    }

    [Fact]
    public async Task Stopped_shard_does_not_delay_the_locks_of_other_shards()
    {
        var otherLock = await FindLockAsync(isOnAffectedNode: false);
        await _affectedNode.KillAsync();
        var client = _locks.Scripts.Runner.Connection.Current!;
        await Eventually.BecomesTrueAsync(() => !client.GetServer(_affectedNode.Endpoint).IsConnected, "the client has lost the connection");
        var affected = _locks.AcquireAndReleaseAsync(AffectedLock);
        await UntilOutageAsync();

        await _locks.AcquireAndReleaseAsync(otherLock).WithTestTimeout();

        affected.IsCompleted.ShouldBeFalse();
    }

    [Fact]
    public async Task Paused_shard_does_not_delay_the_locks_of_other_shards()
    {
        var otherLock = await FindLockAsync(isOnAffectedNode: false);
        _affectedNode.Pause();
        var affected = _locks.AcquireAndReleaseAsync(AffectedLock);
        _time.Advance(TimeSpan.FromSeconds(2.1));
        await Should.ThrowAsync<LockUnavailableException>(() => affected.WithTestTimeout());

        await _locks.AcquireAndReleaseAsync(otherLock).WithTestTimeout();

        await UntilOutageAsync();
        _affectedNode.Resume();
    }

    [Fact]
    public async Task Migrating_slot_does_not_delay_the_other_slots_of_its_shard()
    {
        var otherLock = await FindLockAsync(isOnAffectedNode: true);
        await _cluster.BeginMigrationAsync(AffectedSlot, to: _cluster.Nodes.First(node => node != _affectedNode));
        var affected = _locks.AcquireAndReleaseAsync(AffectedLock);
        await UntilOutageAsync();

        await _locks.AcquireAndReleaseAsync(otherLock).WithTestTimeout();

        affected.IsCompleted.ShouldBeFalse();
    }

    private Task UntilOutageAsync() => Eventually.BecomesTrueAsync(() => _locks.Scripts.Runner.Availability.HasOutage, "the provider has an outage");

    private async Task<string> FindLockAsync(bool isOnAffectedNode)
    {
        for (var index = 0; ; index++)
        {
            var name = $"other:{index}";
            var node = await _cluster.GetPrimaryAsync(HashSlot.FromKey(name));
            var isAffected = node == _affectedNode;
            if (isAffected == isOnAffectedNode)
                return name;
        }
    }
}
