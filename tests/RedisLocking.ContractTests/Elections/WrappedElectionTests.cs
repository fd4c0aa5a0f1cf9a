using RedisLocking.ContractTests.Providers;

namespace RedisLocking.ContractTests.Elections;

[Tier.Unit]
public sealed class WrappedElectionTests(WrappedFixture fixture) : ElectionContract<WrappedFixture>(fixture);
