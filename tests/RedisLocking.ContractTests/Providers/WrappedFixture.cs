using RedisLocking.SetUp.Tests.Pipelines;

namespace RedisLocking.ContractTests.Providers;

/// <summary>Supplies the in-memory provider behind the wrapper that the documentation shows.</summary>
public sealed class WrappedFixture : ProviderFixture
{
    public override Type ProviderType => typeof(InMemoryLockProvider);

    public override TestedProvider Create(DeadlockOptions deadlocks) => new TestedWrappedProvider(new InMemoryFixture().Create(deadlocks));

    private sealed class TestedWrappedProvider(TestedProvider inner) : TestedProvider
    {
        public override ILockProvider Locks { get; } = new WatchedLocks(inner.Locks, static _ => { });

        public override ILockProvider OtherLocks => Locks;

        public override ILockAdministration Administration => (ILockAdministration)((IServiceProvider)Locks).GetService(typeof(ILockAdministration))!;

        public override ILockAdministration OtherAdministration => Administration;

        public override TimeSpan Ttl => inner.Ttl;

        public override Task PassAsync(TimeSpan time) => inner.PassAsync(time);

        public override ValueTask DisposeLocksAsync() => inner.DisposeLocksAsync();

        public override ValueTask DisposeAsync() => inner.DisposeAsync();
    }
}
