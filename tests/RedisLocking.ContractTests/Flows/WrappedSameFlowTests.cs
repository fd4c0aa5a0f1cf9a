using RedisLocking.ContractTests.Providers;

namespace RedisLocking.ContractTests.Flows;

[Tier.Unit]
public sealed class WrappedSameFlowTests(WrappedFixture fixture) : SameFlowContract<WrappedFixture>(fixture);
