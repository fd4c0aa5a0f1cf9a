using RedisLocking.TestSupport;

namespace RedisLocking.ContractTests.Providers;

/// <summary>Supplies the in-memory provider with a manual clock.</summary>
public sealed class InMemoryFixture : ProviderFixture
{
    public override Type ProviderType => typeof(InMemoryLockProvider);

    public override TestedProvider Create(DeadlockOptions deadlocks) => new TestedInMemoryProvider(deadlocks);

    private sealed class TestedInMemoryProvider : TestedProvider
    {
        private readonly ManualTime _time = new();
        private readonly InMemoryLockProvider _locks;

        public TestedInMemoryProvider(DeadlockOptions deadlocks) => _locks = new InMemoryLockProvider(new() { Ttl = Ttl, Deadlocks = deadlocks }, _time);

        public override ILockProvider Locks => _locks;

        public override ILockProvider OtherLocks => _locks;

        public override ILockAdministration Administration => _locks.Administration;

        public override ILockAdministration OtherAdministration => _locks.Administration;

        // Differs from the default, so that tests can detect whether the provider's TTL is used.
        public override TimeSpan Ttl => TimeSpan.FromSeconds(37);

        public override Task PassAsync(TimeSpan time)
        {
            _time.Advance(time);
            return Task.CompletedTask;
        }

        public override ValueTask DisposeLocksAsync() => _locks.DisposeAsync();

        public override ValueTask DisposeAsync() => _locks.DisposeAsync();
    }
}
