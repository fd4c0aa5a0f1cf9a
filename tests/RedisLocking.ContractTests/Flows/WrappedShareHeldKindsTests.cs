using RedisLocking.ContractTests.Providers;

namespace RedisLocking.ContractTests.Flows;

[Tier.Unit]
public sealed class WrappedShareHeldKindsTests(WrappedFixture fixture) : ShareHeldKindsContract<WrappedFixture>(fixture);
