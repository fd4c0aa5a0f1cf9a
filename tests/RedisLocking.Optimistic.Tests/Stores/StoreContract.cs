namespace RedisLocking.Optimistic.Tests.Stores;

/// <summary>The base class for contract suites. Each test has a store, and a second store that shares the same entries.</summary>
public abstract class StoreContract(StoreFixture fixture) : IAsyncLifetime
{
    protected TestedStore Tested { get; } = fixture.Create();

    protected IVersionedStore Store => Tested.Store;

    protected IVersionedStore OtherStore => Tested.OtherStore;

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        await Tested.DisposeAsync();
        GC.SuppressFinalize(this);
    }
}
