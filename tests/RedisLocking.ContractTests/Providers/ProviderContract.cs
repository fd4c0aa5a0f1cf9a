namespace RedisLocking.ContractTests.Providers;

/// <summary>Base class for contracts. It gives each test a provider and, if its store can be shared, a second provider over that store.</summary>
public abstract class ProviderContract(ProviderFixture fixture, DeadlockOptions? deadlocks = null) : IAsyncLifetime
{
    /// <summary>A wait that is longer than any test.</summary>
    protected static readonly TimeSpan LongWait = TimeSpan.FromMinutes(5);

    /// <summary>A wait that is intended to expire.</summary>
    protected static readonly TimeSpan ShortWait = TimeSpan.FromMilliseconds(300);

    protected TestedProvider Provider { get; } = fixture.Create(deadlocks ?? new DeadlockOptions());

    protected ILockProvider Locks => Provider.Locks;

    protected ILockProvider OtherLocks => Provider.OtherLocks;

    protected ILockAdministration Administration => Provider.Administration;

    protected ILockAdministration OtherAdministration => Provider.OtherAdministration;

    /// <summary>Creates a provider over a separate store that shares no locks with this test.</summary>
    protected TestedProvider CreateIsolatedProvider() => fixture.Create();

    public ValueTask InitializeAsync() => Provider.ConnectAsync();

    public async ValueTask DisposeAsync()
    {
        await Provider.DisposeAsync();
        GC.SuppressFinalize(this);
    }
}
