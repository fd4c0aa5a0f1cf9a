namespace RedisLocking.EntityFrameworkCore.Tests.Reloading;

/// <summary>The base class for tests of one scope whose SQLite database has the rows of <see cref="DepotDb.CreateRows"/>.</summary>
public abstract class DepotTest(Databases databases) : IAsyncLifetime
{
    private protected FencedScope<DepotDb> Scope { get; private set; } = null!;

    protected DepotDb Db => Scope.Db;

    public async ValueTask InitializeAsync()
    {
        Scope = new FencedScope<DepotDb>(await databases.NewAsync(Provider.Sqlite), Configure);
        await Scope.CreateDatabaseAsync(DepotDb.CreateRows());
    }

    public async ValueTask DisposeAsync()
    {
        await Scope.DisposeAsync();
        GC.SuppressFinalize(this);
    }

    protected virtual void Configure(DbContextOptionsBuilder options)
    {
    }

    /// <summary>Loads shipment 1 without a lock, and then lets another request reduce its capacity from 10 to 6.</summary>
    protected async Task<DepotDb.Shipment> LoadOutdatedShipmentAsync()
    {
        var shipment = await Db.Shipments.SingleAsync(row => row.Id == 1);
        await Scope.ChangeElsewhereAsync(db => db.Shipments.Find(1)!.Capacity = 6);
        return shipment;
    }

    protected List<int> ReadCapacities() => Scope.Read(db => db.Shipments.OrderBy(row => row.Id).Select(row => row.Capacity).ToList());
}
