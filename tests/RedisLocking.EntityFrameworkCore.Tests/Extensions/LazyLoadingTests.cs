using RedisLocking.EntityFrameworkCore.Tests.Reloading;

namespace RedisLocking.EntityFrameworkCore.Tests.Extensions;

/// <summary>Tests <c>AddFence</c> with the lazy-loading proxies of EF Core.</summary>
[Tier.Unit]
public sealed class LazyLoadingTests(Databases databases) : DepotTest(databases)
{
    [Fact]
    public async Task Navigations_are_loaded_and_saved_without_a_lock()
    {
        var shipment = await Db.Shipments.SingleAsync(row => row.Id == 1);
        shipment.Client!.Credit = shipment.Parcels.Count;
        await Db.SaveChangesAsync();

        Scope.Read(db => db.Clients.Single().Credit).ShouldBe(2);
    }

    [Fact]
    public async Task Reference_to_an_entity_from_before_the_lock_has_the_current_values()
    {
        await Db.Clients.SingleAsync();
        await Scope.ChangeElsewhereAsync(db => db.Clients.Single().IsBlocked = true);

        await Scope.RunLockedAsync(async () => (await Db.Shipments.SingleAsync(row => row.Id == 1)).Client!.IsBlocked.ShouldBeTrue());
    }

    [Fact]
    public async Task Collection_that_is_loaded_under_the_lock_has_the_current_values()
    {
        await Db.Parcels.LoadAsync();
        await Scope.ChangeElsewhereAsync(db => db.Parcels.Find(1)!.Weight = 7);

        await Scope.RunLockedAsync(async () => (await Db.Shipments.FindAsync(1))!.Parcels.Sum(parcel => parcel.Weight).ShouldBe(7));
    }

    [Fact]
    public async Task Navigations_are_loaded_and_saved_in_a_loop_that_clears_the_change_tracker()
    {
        await Db.Clients.SingleAsync();

        await Scope.RunLockedAsync(async () =>
        {
            await foreach (var shipment in Db.Shipments.OrderByDescending(row => row.Id).AsAsyncEnumerable())
            {
                shipment.Client!.Credit += 10 + shipment.Parcels.Count;
                await Db.SaveChangesAsync();
                Db.ChangeTracker.Clear();
            }
        });

        Scope.Read(db => db.Clients.Single().Credit).ShouldBe(32);
    }

    [Fact]
    public async Task Save_of_a_lazily_loaded_entity_is_rejected_after_a_newer_holder_has_used_the_database()
    {
        await Should.ThrowAsync<LockLostException>(() => Scope.RunLockedAsync(async () =>
        {
            (await Db.Shipments.FindAsync(1))!.Client!.Credit++;
            await Scope.SupersedeLeaseAsync();
            await Db.SaveChangesAsync();
        }));

        Scope.Read(db => db.Clients.Single().Credit).ShouldBe(0);
    }

    protected override void Configure(DbContextOptionsBuilder options) => options.UseLazyLoadingProxies();
}
