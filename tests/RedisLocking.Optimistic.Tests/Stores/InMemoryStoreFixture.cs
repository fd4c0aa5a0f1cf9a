namespace RedisLocking.Optimistic.Tests.Stores;

/// <summary>Provides the in-memory store.</summary>
public sealed class InMemoryStoreFixture : StoreFixture
{
    public override Type StoreType => typeof(InMemoryVersionedStore);

    public override TestedStore Create() => new TestedInMemoryStore();

    private sealed class TestedInMemoryStore : TestedStore
    {
        private readonly OffsetClock _clock = new();
        private readonly InMemoryVersionedStore _store;
        private readonly InMemoryLockProvider _locks = new();

        public TestedInMemoryStore() => _store = new InMemoryVersionedStore(timeProvider: _clock);

        public override IVersionedStore Store => _store;

        public override IVersionedStore OtherStore => _store;

        public override ILockProvider Locks => _locks;

        public override ILockAdministration Administration => _locks.Administration;

        public override Task SkipRevisionsAsync(TimeSpan time)
        {
            _clock.Offset += time;
            return Task.CompletedTask;
        }

        public override ValueTask DisposeAsync() => _locks.DisposeAsync();
    }

    private sealed class OffsetClock : TimeProvider
    {
        public TimeSpan Offset { get; set; }

        public override DateTimeOffset GetUtcNow() => base.GetUtcNow() + Offset;
    }
}
