using System.Data.Common;
using Microsoft.EntityFrameworkCore.Diagnostics;
using static RedisLocking.EntityFrameworkCore.Tests.Reloading.DepotDb;

namespace RedisLocking.EntityFrameworkCore.Tests.Reloading;

/// <summary>Tests which related entities a query or <c>Find</c> reloads under the lock.</summary>
[Tier.Unit]
public sealed class NavigationReloadTests(Databases databases) : DepotTest(databases)
{
    private readonly RowCounter _rows = new();

    [Fact]
    public async Task Included_reference_is_null_after_another_request_has_deleted_its_row()
    {
        var query = Db.Shipments.Include(row => row.Slot).Where(row => row.Id == 1);
        await query.SingleAsync();
        await Scope.ChangeElsewhereAsync(db => db.Slots.ExecuteDelete());

        await Scope.RunLockedAsync(async () => (await query.SingleAsync()).Slot.ShouldBeNull());
    }

    [Fact]
    public async Task Included_reference_is_null_after_another_request_has_soft_deleted_its_row()
    {
        var query = Db.Shipments.Include(row => row.Client).Where(row => row.Id == 1);
        await query.SingleAsync();
        await Scope.ChangeElsewhereAsync(db => db.Clients.Single().IsDeleted = true);

        await Scope.RunLockedAsync(async () =>
        {
            (await query.SingleAsync()).Client.ShouldBeNull();
            (await Db.SaveChangesAsync()).ShouldBe(0);
        });
    }

    [Fact]
    public async Task Explicitly_loaded_reference_has_the_current_values()
    {
        await Db.Clients.SingleAsync();
        await Scope.ChangeElsewhereAsync(db => db.Clients.Single().IsBlocked = true);

        await Scope.RunLockedAsync(async () =>
        {
            var shipment = await Db.Shipments.SingleAsync(row => row.Id == 1);
            await Db.Entry(shipment).Reference(row => row.Client).LoadAsync();
            shipment.Client!.IsBlocked.ShouldBeTrue();
        });
    }

    [Fact]
    public async Task Referenced_entity_has_the_current_values_inside_a_loop_over_a_streamed_query()
    {
        await Db.Clients.SingleAsync();
        await Scope.ChangeElsewhereAsync(db => db.Clients.Single().IsBlocked = true);

        await Scope.RunLockedAsync(async () =>
        {
            var seen = await Db.Shipments.AsAsyncEnumerable().Select(row => row.Client!.IsBlocked).ToListAsync();
            seen.ShouldBe([true, true, true]);
        });
    }

    [Fact]
    public async Task Ordered_include_gains_the_new_rows()
    {
        var query = Db.Shipments.Include(row => row.Parcels.OrderByDescending(parcel => parcel.Weight)).Where(row => row.Id == 1);
        await query.SingleAsync();
        await Scope.ChangeElsewhereAsync(db => db.Add(new Parcel { Id = 3, ShipmentId = 1, Weight = 90 }));

        await Scope.RunLockedAsync(async () => (await query.SingleAsync()).Parcels.Max(parcel => parcel.Weight).ShouldBe(90));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Collection_gains_no_rows_after_a_filtered_include(bool usesPropertyName)
    {
        var query = usesPropertyName
            ? Db.Shipments.Include(row => EF.Property<List<Parcel>>(row, nameof(Shipment.Parcels)).Where(parcel => parcel.Id == 2))
            : Db.Shipments.Include(row => row.Parcels.Where(parcel => parcel.Id == 2));
        await query.LoadAsync();

        await Scope.RunLockedAsync(async () => (await Db.Shipments.FindAsync(1))!.Parcels.ShouldHaveSingleItem());
    }

    [Fact]
    public async Task Reload_does_not_load_the_principal_of_an_unsaved_foreign_key()
    {
        await Scope.ChangeElsewhereAsync(db => db.Add(new Shipment { Id = 4, Destination = new Place { City = "Rome" } }));
        var query = Db.Shipments.Include(row => row.Client).Where(row => row.Id == 4);
        var shipment = await query.SingleAsync();
        Db.Entry(shipment).Property("ClientId").CurrentValue = 1;
        Db.Entry(shipment).Reference(row => row.Client).IsLoaded = true;

        await Scope.RunLockedAsync(() => query.SingleAsync());

        Db.Clients.Local.ShouldBeEmpty();
    }

    [Fact]
    public async Task Reload_keeps_an_owned_object_whose_replacement_was_detected_before_the_lock()
    {
        var shipment = await Db.Shipments.SingleAsync(row => row.Id == 1);
        shipment.Destination = new Place { City = "Lima" };
        Db.ChangeTracker.DetectChanges();

        await Scope.RunLockedAsync(async () =>
        {
            await Db.Shipments.FindAsync(1);
            await Db.SaveChangesAsync();
        });

        (await Db.Shipments.AsNoTracking().SingleAsync(row => row.Id == 1)).Destination!.City.ShouldBe("Lima");
    }

    [Fact]
    public async Task Referenced_entity_is_reloaded_without_its_dependents_until_it_is_found_itself()
    {
        var shipment = await Db.Shipments.Include(row => row.Parcels).SingleAsync(row => row.Id == 1);
        await Scope.ChangeElsewhereAsync(db =>
        {
            db.Shipments.Find(1)!.Capacity = 6;
            db.Add(new Parcel { Id = 3, ShipmentId = 1 });
        });

        await Scope.RunLockedAsync(async () =>
        {
            await Db.Parcels.FindAsync(1);
            (shipment.Capacity, shipment.Parcels.Count).ShouldBe((6, 2));

            await Db.Shipments.FindAsync(1);
            shipment.Parcels.Count.ShouldBe(3);
        });
    }

    [Fact]
    public async Task Loop_with_a_command_for_each_parcel_of_a_shipment_reads_a_fixed_number_of_rows_for_each()
    {
        const int Count = 50;
        await Scope.ChangeElsewhereAsync(db => db.AddRange(Enumerable.Range(100, Count).Select(id => new Parcel { Id = id, ShipmentId = 2 })));
        var shipment = await Db.Shipments.Include(row => row.Parcels).SingleAsync(row => row.Id == 2);
        await Scope.ChangeElsewhereAsync(db => db.Add(new Parcel { Id = 3, ShipmentId = 2 }));

        foreach (var parcel in shipment.Parcels)
        {
            await Scope.RunLockedAsync(async () =>
            {
                (await Db.Parcels.FindAsync(parcel.Id))!.Weight = 1;
                await Db.SaveChangesAsync();
            });
        }

        Scope.Read(db => db.Parcels.Sum(row => row.Weight)).ShouldBe(Count);
        _rows.Count.ShouldBeLessThan(10 * Count);
    }

    protected override void Configure(DbContextOptionsBuilder options) => options.AddInterceptors(_rows);

    private sealed class RowCounter : DbCommandInterceptor
    {
        public int Count { get; private set; }

        public override InterceptionResult DataReaderDisposing(DbCommand command, DataReaderDisposingEventData eventData, InterceptionResult result)
        {
            Count += eventData.ReadCount;
            return result;
        }
    }
}
