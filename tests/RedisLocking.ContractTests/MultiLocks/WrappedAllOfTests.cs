using RedisLocking.ContractTests.Providers;

namespace RedisLocking.ContractTests.MultiLocks;

[Tier.Unit]
public sealed class WrappedAllOfTests(WrappedFixture fixture) : AllOfContract<WrappedFixture>(fixture);
