using Microsoft.EntityFrameworkCore.ChangeTracking;
using static RedisLocking.EntityFrameworkCore.Tests.Reloading.DepotDb;

namespace RedisLocking.EntityFrameworkCore.Tests.Reloading;

/// <summary>Verifies that a row which another request has moved isn't deleted or changed for its previous owner.</summary>
[Tier.Unit]
public sealed class MovedDependentTests(Databases databases) : DepotTest(databases)
{
    [Theory]
    [InlineData(CascadeTiming.Immediate, false)]
    [InlineData(CascadeTiming.Immediate, true)]
    [InlineData(CascadeTiming.OnSaveChanges, false)]
    [InlineData(CascadeTiming.OnSaveChanges, true)]
    public async Task Save_is_rejected_if_a_query_has_displaced_a_required_dependent_that_was_moved(CascadeTiming timing, bool savesAfterHandler)
    {
        Db.ChangeTracker.DeleteOrphansTiming = timing;
        var query = Db.Shipments.Include(row => row.Slot).Where(row => row.Id == 1);
        await query.SingleAsync();
        await MoveAndReplaceSlotAsync();

        await Should.ThrowAsync<DbUpdateConcurrencyException>(async () =>
        {
            await Scope.RunLockedAsync(async () =>
            {
                (await query.SingleAsync()).Capacity--;
                if (!savesAfterHandler)
                    await Db.SaveChangesAsync();
            });
            await Db.SaveChangesAsync();
        });

        await Should.ThrowAsync<DbUpdateConcurrencyException>(() => Db.SaveChangesAsync());
        ReadSlotOwners().ShouldBe([2, 1]);
    }

    [Theory]
    [InlineData(CascadeTiming.Immediate)]
    [InlineData(CascadeTiming.OnSaveChanges)]
    public async Task Save_is_rejected_if_a_query_has_displaced_a_required_dependent_that_was_soft_deleted(CascadeTiming timing)
    {
        Db.ChangeTracker.DeleteOrphansTiming = timing;
        var query = Db.Shipments.Include(row => row.Slot).Where(row => row.Id == 1);
        await query.SingleAsync();
        await Scope.ChangeElsewhereAsync(db => db.Slots.Single().IsDeleted = true);
        await Scope.ChangeElsewhereAsync(db => db.Add(new Slot { Id = 2, ShipmentId = 1 }));

        await Should.ThrowAsync<DbUpdateConcurrencyException>(() => Scope.RunLockedAsync(async () =>
        {
            await query.SingleAsync();
            await Db.SaveChangesAsync();
        }));

        Scope.Read(db => db.Slots.IgnoreQueryFilters().Count()).ShouldBe(2);
    }

    [Fact]
    public async Task Save_is_rejected_if_a_query_has_displaced_an_optional_dependent_that_was_moved()
    {
        var query = Db.Shipments.Include(row => row.Tracker).Where(row => row.Id == 1);
        await query.SingleAsync();
        await Scope.ChangeElsewhereAsync(db => db.Trackers.Single().ShipmentId = 2);
        await Scope.ChangeElsewhereAsync(db => db.Add(new Tracker { Id = 2, ShipmentId = 1 }));

        await Should.ThrowAsync<DbUpdateConcurrencyException>(() => Scope.RunLockedAsync(async () =>
        {
            await query.SingleAsync();
            await Db.SaveChangesAsync();
        }));

        Scope.Read(db => db.Trackers.Find(1)!.ShipmentId).ShouldBe(2);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Find_returns_the_replacement_of_a_moved_dependent_and_the_save_keeps_both(bool isFenced)
    {
        await Db.Shipments.Include(row => row.Slot).SingleAsync(row => row.Id == 1);
        await MoveAndReplaceSlotAsync();

        await Scope.RunLockedAsync(
            async () =>
            {
                (await Db.Shipments.FindAsync(1))!.Slot!.Id.ShouldBe(2);
                (await Db.SaveChangesAsync()).ShouldBe(0);
            },
            isFenced);

        ReadSlotOwners().ShouldBe([2, 1]);
    }

    [Fact]
    public async Task Reload_of_a_dependent_also_reloads_the_one_that_it_has_replaced()
    {
        await Scope.ChangeElsewhereAsync(db => db.Add(new Slot { Id = 2, ShipmentId = 3 }));
        await Db.Shipments.Include(row => row.Slot).LoadAsync();
        await Scope.ChangeElsewhereAsync(db => db.Slots.Find(1)!.ShipmentId = 2);
        await Scope.ChangeElsewhereAsync(db => db.Slots.Find(2)!.ShipmentId = 1);

        await Scope.RunLockedAsync(async () =>
        {
            await Db.Slots.FindAsync(2);
            (await Db.SaveChangesAsync()).ShouldBe(0);
        });

        Db.Shipments.Local.OrderBy(row => row.Id).Select(row => row.Slot?.Id).ShouldBe([2, 1, null]);
        ReadSlotOwners().ShouldBe([2, 1]);
    }

    [Fact]
    public async Task Reload_throws_instead_of_displacing_a_dependent_that_the_handler_has_moved()
    {
        await Db.Shipments.Include(row => row.Slot).LoadAsync();
        await Scope.ChangeElsewhereAsync(db => db.Slots.Single().ShipmentId = 2);
        await Scope.ChangeElsewhereAsync(db => db.Add(new Slot { Id = 2, ShipmentId = 3 }));

        await Scope.RunLockedAsync(async () =>
        {
            var moved = (await Db.Slots.FindAsync(2))!;
            moved.ShipmentId = 2;

            await Should.ThrowAsync<DbUpdateConcurrencyException>(() => Db.Slots.FindAsync(1).AsTask());

            Db.Entry(moved).State.ShouldBe(EntityState.Modified);
            moved.ShipmentId.ShouldBe(2);
        });
    }

    [Fact]
    public async Task Reload_throws_instead_of_displacing_a_dependent_that_was_loaded_under_the_lock()
    {
        await Db.Shipments.Include(row => row.Slot).LoadAsync();
        await Scope.ChangeElsewhereAsync(db => db.Add(new Slot { Id = 2, ShipmentId = 2 }));

        await Scope.RunLockedAsync(async () =>
        {
            await Db.Slots.FindAsync(2);
            await Db.Slots.Where(row => row.Id == 2).ExecuteUpdateAsync(set => set.SetProperty(row => row.ShipmentId, 3));
            await Db.Slots.Where(row => row.Id == 1).ExecuteUpdateAsync(set => set.SetProperty(row => row.ShipmentId, 2));

            await Should.ThrowAsync<DbUpdateConcurrencyException>(() => Db.Slots.FindAsync(1).AsTask());
        });
    }

    [Fact]
    public async Task Save_is_rejected_if_a_deletion_would_cascade_to_a_row_that_was_moved()
    {
        await Db.Parcels.LoadAsync();
        await Scope.ChangeElsewhereAsync(db => db.Parcels.Find(1)!.ShipmentId = 2);

        await Should.ThrowAsync<DbUpdateConcurrencyException>(() => Scope.RunLockedAsync(async () =>
        {
            Db.Remove(await Db.Shipments.SingleAsync(row => row.Id == 1));
            await Db.SaveChangesAsync();
        }));

        Scope.Read(db => db.Parcels.Count()).ShouldBe(2);
    }

    [Fact]
    public async Task Handler_can_replace_a_dependent_from_before_the_lock_that_was_not_moved()
    {
        var shipment = await Db.Shipments.Include(row => row.Slot).SingleAsync(row => row.Id == 1);

        await Scope.RunLockedAsync(() =>
        {
            shipment.Slot = new Slot();
            return Db.SaveChangesAsync();
        });

        Scope.Read(db => db.Slots.Single().Id).ShouldBe(2);
    }

    private async Task MoveAndReplaceSlotAsync()
    {
        await Scope.ChangeElsewhereAsync(db => db.Slots.Single().ShipmentId = 2);
        await Scope.ChangeElsewhereAsync(db => db.Add(new Slot { Id = 2, ShipmentId = 1 }));
    }

    private List<int> ReadSlotOwners() => Scope.Read(db => db.Slots.OrderBy(row => row.Id).Select(row => row.ShipmentId).ToList());
}
