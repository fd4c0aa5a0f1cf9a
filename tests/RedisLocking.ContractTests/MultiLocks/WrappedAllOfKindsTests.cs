using RedisLocking.ContractTests.Providers;

namespace RedisLocking.ContractTests.MultiLocks;

[Tier.Unit]
public sealed class WrappedAllOfKindsTests(WrappedFixture fixture) : AllOfKindsContract<WrappedFixture>(fixture);
