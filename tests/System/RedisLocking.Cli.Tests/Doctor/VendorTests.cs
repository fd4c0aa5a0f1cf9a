using RedisLocking.Cli.Doctor;
using RedisLocking.TestSupport;

namespace RedisLocking.Cli.Tests.Doctor;

/// <summary>Tests <c>doctor</c> through a proxy that simulates managed Redis services.</summary>
public sealed class VendorTests
{
    [Fact]
    public async Task Doctor_passes_all_features_on_a_sharded_endpoint()
    {
        await using var redis = await VendorRedis.StartAsync(VendorProfile.RedisCloudSharded);

        var diagnosis = await DoctorRunner.RunAsync(redis.ConnectionString);

        diagnosis.ShouldHaveOnly(("persistence", Status.Warning));
        diagnosis.Setup.ShouldBe("sharded");
        await DoctorRunner.ShouldBeEmptyAsync(redis.Primaries);
    }

    [Fact]
    public async Task Checks_that_the_server_blocks_are_reported_as_unknown_with_advice()
    {
        await using var redis = await VendorRedis.StartAsync(VendorRule.Reject("CONFIG", "CLIENT", "INFO", "TIME"));

        var diagnosis = await DoctorRunner.RunAsync(redis.ConnectionString);

        foreach (var id in (string[])["eviction", "persistence", "replicas", "clock"])
        {
            diagnosis.GetCheck(id).Status.ShouldBe(Status.Unknown, id);
            diagnosis.GetCheck(id).Advice.ShouldNotBeNull();
        }

        await DoctorRunner.ShouldBeEmptyAsync(redis.Primaries);
    }
}
