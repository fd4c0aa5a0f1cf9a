using RedisLocking.TestSupport;

namespace RedisLocking.Vendors.Tests;

/// <summary>Tests a quorum of three databases for each single-endpoint profile. The quorum provider rejects sharded databases.</summary>
public sealed class QuorumChecks
{
    public static TheoryData<string> Profiles =>
        [.. VendorProfile.All.Where(profile => profile.Topology == VendorTopology.OneServer).Select(profile => profile.Name)];

    [Theory]
    [MemberData(nameof(Profiles))]
    public async Task Quorum_lock_remains_exclusive_after_a_majority_restarts(string profileName)
    {
        var profile = VendorProfile.All.Single(profile => profile.Name == profileName);
        await using var first = await VendorRedis.StartAsync(profile);
        await using var second = await VendorRedis.StartAsync(profile);
        await using var third = await VendorRedis.StartAsync(profile);
        var options = new RedisLockOptions
        {
            Quorum = [first.ConnectionString, second.ConnectionString, third.ConnectionString],
            OperationDeadline = TimeSpan.FromSeconds(30),
        };
        using var locks = new RedisQuorumLockProvider(options);
        using var others = new RedisQuorumLockProvider(options);
        if (profile.HasSlots)
        {
            (await Should.ThrowAsync<LockUnavailableException>(() => locks.InitializeAsync())).Message.ShouldContain("sharded");
            return;
        }

        await locks.InitializeAsync();
        var lease = await locks.Mutex("job").AcquireAsync(TimeSpan.Zero);
        (await others.Mutex("job").TryAcquireAsync()).ShouldBeNull();
        (await lease.ReleaseAsync()).ShouldBeTrue();
        (await others.Mutex("job").AcquireAsync(options.OperationDeadline)).FencingToken.ShouldBeGreaterThan(lease.FencingToken);

        // A majority loses its data, so it can't tell whether the lock is held and must not grant it.
        await first.RestartAsync();
        await second.RestartAsync();
        using var newProvider = new RedisQuorumLockProvider(options);
        await Should.ThrowAsync<LockUnavailableException>(() => newProvider.Mutex("job").TryAcquireAsync().AsTask());
    }
}
