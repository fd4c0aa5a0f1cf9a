using RedisLocking.ContractTests.Providers;

namespace RedisLocking.ContractTests.Sessions;

[Tier.Unit]
public sealed class WrappedSessionTests(WrappedFixture fixture) : SessionContract<WrappedFixture>(fixture);
