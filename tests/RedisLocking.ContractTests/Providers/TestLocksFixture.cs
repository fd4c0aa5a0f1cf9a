using RedisLocking.Testing;
using RedisLocking.TestSupport;

namespace RedisLocking.ContractTests.Providers;

/// <summary>Supplies <see cref="TestLocks"/> with a manual clock and no injected faults.</summary>
public sealed class TestLocksFixture : ProviderFixture
{
    public override Type ProviderType => typeof(TestLocks);

    public override TestedProvider Create(DeadlockOptions deadlocks) => new TestedFakeProvider(deadlocks);

    private sealed class TestedFakeProvider : TestedProvider
    {
        private readonly ManualTime _time = new();
        private readonly TestLocks _locks;

        public TestedFakeProvider(DeadlockOptions deadlocks) => _locks = new TestLocks(_time, deadlocks);

        public override ILockProvider Locks => _locks;

        public override ILockProvider OtherLocks => _locks;

        public override ILockAdministration Administration => _locks.Administration;

        public override ILockAdministration OtherAdministration => _locks.Administration;

        public override Task PassAsync(TimeSpan time)
        {
            _time.Advance(time);
            return Task.CompletedTask;
        }

        public override ValueTask DisposeLocksAsync() => _locks.DisposeAsync();

        public override ValueTask DisposeAsync() => _locks.DisposeAsync();
    }
}
