namespace RedisLocking.EntityFrameworkCore.Tests.Extensions;

/// <summary>The base class for tests of one scope whose database has item 1 with a quantity of 10.</summary>
public abstract class StockTest(Databases databases, Provider provider) : IAsyncLifetime
{
    private protected FencedScope<StockDb> Scope { get; private set; } = null!;

    protected StockDb Db => Scope.Db;

    protected int StoredQuantity => Scope.Read(db => db.Items.Sum(item => item.Quantity));

    public async ValueTask InitializeAsync()
    {
        Scope = new FencedScope<StockDb>(await databases.NewAsync(provider), Configure);
        await Scope.CreateDatabaseAsync(new StockItem { Id = 1 });
    }

    public async ValueTask DisposeAsync()
    {
        await Scope.DisposeAsync();
        GC.SuppressFinalize(this);
    }

    protected virtual void Configure(DbContextOptionsBuilder options)
    {
    }

    protected Task SetQuantityElsewhereAsync(int quantity) => Scope.ChangeElsewhereAsync(db => db.Items.Single().Quantity = quantity);
}
