using RedisLocking.Optimistic;
using RedisLocking.TestSupport;

namespace RedisLocking.Vendors.Tests;

public sealed class EqualTagsTests(VendorServers servers) : FeatureChecks(servers, VendorProfile.EqualTags)
{
    [Fact]
    public async Task Per_lock_token_counter_expires()
    {
        var locks = OpenLocks(options => options.KeyPrefix = "counted");
        IDistributedLock[] targets = [locks.Mutex("a"), locks.Semaphore("b", 2), locks.AllOf("c", "{d}")];

        foreach (var target in targets)
            await (await target.AcquireAsync(TimeSpan.Zero)).ReleaseAsync();

        // After the releases, only one token counter per lock remains. Braces in a lock name are percent-encoded.
        var keys = (await FirstPrimary.CliAsync("KEYS", "counted:*")).Texts;
        keys.ShouldBe(
            ["counted:token:{a}:expiring", "counted:token:{b}:expiring", "counted:token:{c}:expiring", "counted:token:{%7Bd%7D}:expiring"],
            ignoreOrder: true);
        foreach (var key in keys)

            // Each counter expires within ten minutes.
            (await FirstPrimary.CliAsync("TTL", key!)).Number.ShouldBeInRange(1, 600);
    }

    [Fact]
    public async Task Store_without_a_partition_is_rejected_with_instructions() =>
        (await Should.ThrowAsync<ArgumentException>(() => OpenStore().PutAsync("order", 1).AsTask())).Message.ShouldContain("Set RedisStoreOptions.Partition");
}
