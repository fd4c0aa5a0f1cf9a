using RedisLocking.ContractTests.Providers;

namespace RedisLocking.ContractTests.MinHolds;

[Tier.Unit]
public sealed class WrappedMinHoldTests(WrappedFixture fixture) : MinHoldContract<WrappedFixture>(fixture);
