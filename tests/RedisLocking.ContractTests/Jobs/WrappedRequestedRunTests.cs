using RedisLocking.ContractTests.Providers;

namespace RedisLocking.ContractTests.Jobs;

[Tier.Unit]
public sealed class WrappedRequestedRunTests(WrappedFixture fixture) : RequestedRunContract<WrappedFixture>(fixture);
