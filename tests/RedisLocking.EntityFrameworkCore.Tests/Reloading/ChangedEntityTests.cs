using static RedisLocking.EntityFrameworkCore.Tests.Reloading.DepotDb;

namespace RedisLocking.EntityFrameworkCore.Tests.Reloading;

/// <summary>Tests the reload of a context that has unsaved changes.</summary>
[Tier.Unit]
public sealed class ChangedEntityTests(Databases databases) : DepotTest(databases)
{
    [Fact]
    public async Task Changed_entity_keeps_its_change_and_gets_the_current_values_owned_objects_and_collections()
    {
        var shipment = await Db.Shipments.Include(row => row.Parcels).SingleAsync(row => row.Id == 1);
        shipment.Views++;
        await Scope.ChangeElsewhereAsync(db =>
        {
            var other = db.Shipments.Find(1)!;
            other.Capacity = 6;
            other.Destination.City = "Rome";
            other.Parcels.Add(new Parcel());
        });

        await Scope.RunLockedAsync(async () =>
        {
            await Db.Shipments.FindAsync(1);
            (shipment.Capacity, shipment.Destination.City, shipment.Parcels.Count).ShouldBe((6, "Rome", 3));
            (await Db.SaveChangesAsync()).ShouldBe(1);
        });

        Scope.Read(db => db.Shipments.Find(1)!.Views).ShouldBe(1);
    }

    [Theory]
    [InlineData("foreign key")]
    [InlineData("JSON")]
    [InlineData("deletion")]
    public async Task Find_of_a_changed_entity_throws_if_its_row_cannot_be_merged(string difference)
    {
        var shipment = await Db.Shipments.SingleAsync(row => row.Id == 2);
        shipment.Views++;
        await Scope.ChangeElsewhereAsync(db =>
        {
            var other = db.Shipments.Find(2)!;
            if (difference == "foreign key")
                other.Client = new Client();
            else if (difference == "JSON")
                other.Stops[0].City = "Rome";
            else
                db.Shipments.Where(row => row.Id == 2).ExecuteDelete();
        });

        var conflict = await Should.ThrowAsync<DbUpdateConcurrencyException>(() => Scope.RunLockedAsync(() => Db.Shipments.FindAsync(2).AsTask()));

        conflict.Entries.ShouldHaveSingleItem().Entity.ShouldBeSameAs(shipment);
        shipment.Views.ShouldBe(1);
    }

    [Fact]
    public async Task Reload_preserves_undetected_changes_if_change_detection_is_turned_off()
    {
        Db.ChangeTracker.AutoDetectChangesEnabled = false;
        var shipment = await Db.Shipments.Include(row => row.Parcels).SingleAsync(row => row.Id == 1);
        shipment.Views++;
        shipment.Parcels[0].Size.Length = 5;
        await Scope.ChangeElsewhereAsync(db =>
        {
            db.Parcels.Find(1)!.Weight = 7;
            db.Parcels.Find(2)!.Size.Length = 8;
        });

        await Scope.RunLockedAsync(async () =>
        {
            await Db.Shipments.FindAsync(1);
            shipment.Parcels.Select(parcel => (parcel.Weight, parcel.Size.Length)).ShouldBe([(7, 5), (0, 8)]);
            Db.ChangeTracker.DetectChanges();
            (await Db.SaveChangesAsync()).ShouldBe(2);
        });

        Scope.Read(db => (db.Shipments.Find(1)!.Views, db.Parcels.Find(1)!.Size.Length)).ShouldBe((1, 5));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Row_that_is_between_two_collections_during_a_query_keeps_its_dependents(bool databaseDiffers)
    {
        // The target is tracked first. Otherwise, the save detects the removal before the addition, and plain EF Core also deletes the dependents.
        await Db.Shipments.Include(row => row.Parcels).SingleAsync(row => row.Id == 2);
        var source = await Db.Shipments.Include(row => row.Parcels).ThenInclude(row => row.Scans).SingleAsync(row => row.Id == 1);
        if (databaseDiffers)
            await Scope.ChangeElsewhereAsync(db => db.Shipments.Find(2)!.Capacity = 6);

        await Scope.RunLockedAsync(async () =>
        {
            var parcel = source.Parcels.Single(row => row.Id == 1);
            source.Parcels.Remove(parcel);
            var target = await Db.Shipments.Include(row => row.Client).SingleAsync(row => row.Id == 2);
            target.Parcels.Add(parcel);
            await Db.SaveChangesAsync();
        });

        Scope.Read(db => (db.Parcels.Find(1)!.ShipmentId, db.Scans.Count())).ShouldBe((2, 2));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Row_that_was_removed_from_its_collection_before_the_lock_can_be_soft_deleted_by_the_save(bool databaseDiffers)
    {
        Db.SavingChanges += (_, _) =>
        {
            foreach (var entry in Db.ChangeTracker.Entries<Parcel>().Where(entry => entry.State == EntityState.Deleted).ToList())
            {
                entry.State = EntityState.Unchanged;
                entry.Property(parcel => parcel.IsDeleted).CurrentValue = true;
            }
        };
        var shipment = await Db.Shipments.Include(row => row.Parcels).SingleAsync(row => row.Id == 1);
        shipment.Parcels.RemoveAll(parcel => parcel.Id == 2);
        if (databaseDiffers)
            await Scope.ChangeElsewhereAsync(db => db.Shipments.Find(1)!.Capacity = 6);

        await Scope.RunLockedAsync(async () =>
        {
            await Db.Shipments.SingleAsync(row => row.Id == 1);
            await Db.SaveChangesAsync();
        });

        Scope.Read(db => db.Parcels.OrderBy(row => row.Id).Select(row => row.IsDeleted).ToList()).ShouldBe([false, true]);
    }
}
