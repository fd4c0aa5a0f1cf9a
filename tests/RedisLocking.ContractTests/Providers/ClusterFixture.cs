using RedisLocking.ContractTests.Sessions;
using RedisLocking.TestSupport;

namespace RedisLocking.ContractTests.Providers;

/// <summary>Supplies the Redis provider on a Cluster, for the session contract, whose implementation differs there.</summary>
public sealed class ClusterFixture : RedisFixture
{
    protected override VendorProfile Profile => VendorProfile.Cluster;

    public override bool Supports(Type contract) => contract == typeof(SessionContract<>);
}
