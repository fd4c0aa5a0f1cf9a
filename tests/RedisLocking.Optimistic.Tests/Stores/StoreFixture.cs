namespace RedisLocking.Optimistic.Tests.Stores;

/// <summary>
/// Adapts a store implementation to the contract suites. <see cref="EveryStoreRunsEveryContract"/> reports the suites that a store is missing.
/// </summary>
public abstract class StoreFixture : IAsyncLifetime
{
    /// <summary>Gets the type of the store.</summary>
    public abstract Type StoreType { get; }

    /// <summary>Starts the resources that all tests of a class share.</summary>
    public virtual ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public virtual ValueTask DisposeAsync()
    {
        GC.SuppressFinalize(this);
        return ValueTask.CompletedTask;
    }

    /// <summary>Creates a store whose entries are isolated from other tests.</summary>
    public abstract TestedStore Create();
}

/// <summary>Contains the stores and the lock provider for one test. In memory, both stores are the same instance.</summary>
public abstract class TestedStore : IAsyncDisposable
{
    public abstract IVersionedStore Store { get; }

    public abstract IVersionedStore OtherStore { get; }

    public abstract ILockProvider Locks { get; }

    /// <summary>Gets the administration API, which tests use to force-release locks.</summary>
    public abstract ILockAdministration Administration { get; }

    /// <summary>Gets the name of a lock that is in the same hash slot as the entries.</summary>
    public virtual LockName LockName => "guard";

    /// <summary>Advances the next revision by the specified time. History must be enabled.</summary>
    public abstract Task SkipRevisionsAsync(TimeSpan time);

    public abstract ValueTask DisposeAsync();
}
