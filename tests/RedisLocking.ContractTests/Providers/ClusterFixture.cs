using RedisLocking.ContractTests.Jobs;
using RedisLocking.ContractTests.MultiLocks;
using RedisLocking.ContractTests.Sessions;
using RedisLocking.TestSupport;

namespace RedisLocking.ContractTests.Providers;

/// <summary>Supplies the Redis provider on a Cluster, for sessions and AllOf, whose implementations differ there, and for requested runs.</summary>
public sealed class ClusterFixture : RedisFixture
{
    protected override VendorProfile Profile => VendorProfile.Cluster;

    public override bool Supports(Type contract) =>
        contract == typeof(SessionContract<>) || contract == typeof(AllOfContract<>) || contract == typeof(RequestedRunContract<>);
}
