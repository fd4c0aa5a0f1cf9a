using RedisLocking.Optimistic;
using RedisLocking.TestSupport;

namespace RedisLocking.Vendors.Tests;

public abstract partial class FeatureChecks
{
    // One lock name for each primary of a three-primary cluster.
    private static readonly LockName[] OnEveryPrimary = ["b", "c", "a"];

    [Fact]
    public async Task With_ReplicaAcks_a_lock_is_acquired_only_while_its_replica_responds()
    {
        await UseReplicasAsync();
        var locks = OpenLocks(options =>
        {
            options.ReplicaAcks = 1;
            options.ReplicaTimeout = LongDeadline;
        });
        if (profile == VendorProfile.ElastiCacheServerless)
        {
            (await GetUnavailableMessageAsync(locks, "a")).ShouldContain("WAIT", Case.Sensitive);
            return;
        }

        foreach (var name in OnEveryPrimary)
            await (await locks.Mutex(name).AcquireAsync(TimeSpan.Zero)).ReleaseAsync();

        // A connecting client waits for all cluster nodes, so connect both clients of this provider before pausing a replica.
        var shortTimeoutLocks = OpenLocks(options => options.ReplicaAcks = 1);
        await WaitUntilAcquiredAsync(shortTimeoutLocks, errorToRetry: "0 of 1 replicas");
        var replica = _vendor.Replicas[^1];
        replica.Pause();
        try
        {
            (await GetUnavailableMessageAsync(shortTimeoutLocks, OnEveryPrimary[^1])).ShouldContain("0 of 1 replicas");
        }
        finally
        {
            replica.Resume();
        }
    }

    [Fact]
    public async Task With_RestartHoldOff_an_unknown_server_grants_locks_only_after_the_hold_off()
    {
        var holdOff = TimeSpan.FromSeconds(2);
        var locks = OpenLocks(options =>
        {
            options.RestartHoldOff = holdOff;
            options.Ttl = holdOff;
        });
        if (profile == VendorProfile.EqualTags)
        {
            (await GetUnavailableMessageAsync(locks, "first")).ShouldContain("RestartHoldOff needs");
            (await Should.ThrowAsync<LockUnavailableException>(() => locks.InitializeAsync())).Message.ShouldContain("RestartHoldOff needs");
            return;
        }

        (await GetUnavailableMessageAsync(locks, "first")).ShouldContain("grants nothing for another");

        await WaitUntilAcquiredAsync(locks, errorToRetry: "grants nothing for another");
    }

    [Fact]
    public async Task Tokens_and_versions_increase_across_a_restart_without_data()
    {
        var leaseBeforeRestart = await OpenLocks().Mutex("job").AcquireAsync(TimeSpan.Zero);
        var entryBeforeRestart = await OpenStoreFor("order").PutAsync("order", 1);

        await _vendor.RestartAsync();

        (await OpenLocks().Mutex("job").AcquireAsync(TimeSpan.Zero)).FencingToken.ShouldBeGreaterThan(leaseBeforeRestart.FencingToken);
        (await OpenStoreFor("order").PutAsync("order", 1, Expected.Absent)).Version.ShouldBeGreaterThan(entryBeforeRestart.Version);
    }

    private protected async Task CheckInitializationAndPromotionAsync()
    {
        static void ConfigureHoldOff(RedisLockOptions options) => options.RestartHoldOff = LongDuration;
        await UseReplicasAsync();
        var locks = OpenLocks(ConfigureHoldOff);
        await locks.InitializeAsync();
        foreach (var name in OnEveryPrimary)
            await (await locks.Mutex(name).AcquireAsync(TimeSpan.Zero)).ReleaseAsync();

        await _vendor.FailOverAsync();

        // After the promotion, the hold-off applies both to the existing provider and to a new one.
        foreach (var provider in (RedisLockProvider[])[locks, OpenLocks(ConfigureHoldOff)])
        {
            foreach (var name in OnEveryPrimary)
                (await GetUnavailableMessageAsync(provider, name)).ShouldMatch("grants nothing for another");
        }
    }

    private async Task UseReplicasAsync() => _vendor = await servers.GetAsync(profile, withReplicas: true);

    private static async Task<string> GetUnavailableMessageAsync(RedisLockProvider locks, LockName name) =>
        (await Should.ThrowAsync<LockUnavailableException>(() => locks.Mutex(name).TryAcquireAsync().WithTestTimeout())).Message;

    private static Task WaitUntilAcquiredAsync(RedisLockProvider locks, string errorToRetry) => Eventually.BecomesTrueAsync(
        async () =>
        {
            try
            {
                var lease = await locks.Mutex("first").AcquireAsync(LongDeadline);
                return await lease.ReleaseAsync();
            }
            catch (LockUnavailableException exception) when (exception.Message.Contains(errorToRetry, StringComparison.Ordinal))
            {
                await Task.Delay(100);
                return false;
            }
        },
        "a lock is acquired");
}
