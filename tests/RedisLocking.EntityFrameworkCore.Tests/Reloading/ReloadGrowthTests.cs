using RedisLocking.EntityFrameworkCore.Tests.Oracle;
using static RedisLocking.EntityFrameworkCore.Tests.Reloading.DepotDb;

namespace RedisLocking.EntityFrameworkCore.Tests.Reloading;

/// <summary>Verifies that the cost of a reload is proportional to the children that were tracked before the lock.</summary>
[Tier.System, CpuIntensive]
public sealed class ReloadGrowthTests(Databases databases) : DepotTest(databases)
{
    private const int SmallCount = 1_000;
    private const int LargeCount = 10 * SmallCount;

    public enum Lookup
    {
        FindOfParent,
        QueryOfChildren,
        ProjectionOfChildren,
    }

    /// <summary>Specifies what another request does to all children.</summary>
    public enum Change
    {
        None,
        Value,
        ComplexValue,
        Move,
        Delete,
    }

    [Theory]
    [InlineData(Lookup.FindOfParent, Change.None)]
    [InlineData(Lookup.FindOfParent, Change.Value)]
    [InlineData(Lookup.FindOfParent, Change.ComplexValue)]
    [InlineData(Lookup.FindOfParent, Change.Move)]
    [InlineData(Lookup.FindOfParent, Change.Delete)]
    [InlineData(Lookup.QueryOfChildren, Change.None)]
    [InlineData(Lookup.ProjectionOfChildren, Change.Value)]
    public async Task Lookup_with_ten_times_the_tracked_children_allocates_at_most_twelve_times_as_much(Lookup lookup, Change change)
    {
        // The first run also compiles the queries, which would hide the growth.
        await MeasureAsync(lookup, change, SmallCount);
        var small = await MeasureAsync(lookup, change, SmallCount);
        var large = await MeasureAsync(lookup, change, LargeCount);

        var ratio = (double)large / small;
        TestContext.Current.TestOutputHelper!.WriteLine($"{small} and {large} bytes, which is a ratio of {ratio:F1}.");
        ratio.ShouldBeLessThanOrEqualTo(12);
    }

    private static void ReplaceParcels(DepotDb db, int count)
    {
        db.Parcels.ExecuteDelete();
        db.Database.ExecuteSql(
            $"""
            WITH RECURSIVE numbers(id) AS (SELECT 1 UNION ALL SELECT id + 1 FROM numbers WHERE id < {count})
            INSERT INTO Parcels (Id, ShipmentId, Weight, IsDeleted, Size_Length) SELECT id, 1, 0, 0, 0 FROM numbers
            """);
    }

    private static int Apply(IQueryable<Parcel> parcels, Change change) => change switch
    {
        Change.Value => parcels.ExecuteUpdate(set => set.SetProperty(row => row.Weight, 1)),
        Change.ComplexValue => parcels.ExecuteUpdate(set => set.SetProperty(row => row.Size.Length, 1)),
        Change.Move => parcels.ExecuteUpdate(set => set.SetProperty(row => row.ShipmentId, 2)),
        Change.Delete => parcels.ExecuteDelete(),
        _ => 0,
    };

    private async Task<long> MeasureAsync(Lookup lookup, Change change, int count)
    {
        Db.ChangeTracker.Clear();
        await Scope.ChangeElsewhereAsync(db => ReplaceParcels(db, count));
        var shipment = await Db.Shipments.Include(row => row.Parcels).SingleAsync(row => row.Id == 1);
        await Scope.ChangeElsewhereAsync(db => Apply(db.Parcels, change));
        Func<Task> lookUp = lookup switch
        {
            Lookup.FindOfParent => () => Db.Shipments.FindAsync(1).AsTask(),
            Lookup.QueryOfChildren => () => Db.Parcels.ToListAsync(),
            _ => () => Db.Parcels.Select(row => new { Parcel = row, row.Shipment }).ToListAsync(),
        };

        long bytes = 0;
        await Scope.RunLockedAsync(async () => bytes = await AllocationMeter.MeasureAsync(lookUp));

        var unchangedCount = shipment.Parcels.Count(parcel => parcel is { Weight: 0, Size.Length: 0 });
        unchangedCount.ShouldBe(change == Change.None ? count : 0);
        return bytes;
    }
}
