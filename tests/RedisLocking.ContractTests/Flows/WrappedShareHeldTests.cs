using RedisLocking.ContractTests.Providers;

namespace RedisLocking.ContractTests.Flows;

[Tier.Unit]
public sealed class WrappedShareHeldTests(WrappedFixture fixture) : ShareHeldContract<WrappedFixture>(fixture);
