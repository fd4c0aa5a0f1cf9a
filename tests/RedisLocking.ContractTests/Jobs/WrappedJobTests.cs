using RedisLocking.ContractTests.Providers;

namespace RedisLocking.ContractTests.Jobs;

[Tier.Unit]
public sealed class WrappedJobTests(WrappedFixture fixture) : JobContract<WrappedFixture>(fixture);
