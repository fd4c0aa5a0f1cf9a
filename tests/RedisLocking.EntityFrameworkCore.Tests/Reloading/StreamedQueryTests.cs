using static RedisLocking.EntityFrameworkCore.Tests.Reloading.DepotDb;

namespace RedisLocking.EntityFrameworkCore.Tests.Reloading;

/// <summary>Tests a batch job that saves and clears its change tracker in a loop over a query, in a context that has entities from before the lock.</summary>
[Tier.Unit]
public sealed class StreamedQueryTests(Databases databases) : DepotTest(databases)
{
    private IQueryable<Shipment> Shipments => Db.Shipments.OrderBy(row => row.Id);

    [Theory]
    [InlineData("entities")]
    [InlineData("synchronous")]
    [InlineData("projection")]
    [InlineData("raw SQL")]
    [InlineData("split query")]
    [InlineData("synchronous split query")]
    public async Task Loop_that_clears_the_change_tracker_saves_every_row_and_loses_no_update(string form)
    {
        await Shipments.LoadAsync();
        await Scope.ChangeElsewhereAsync(db => db.Shipments.Find(3)!.Capacity = 6);
        var rows = form switch
        {
            "synchronous" => ReadSynchronously(Shipments),
            "synchronous split query" => ReadSynchronously(Shipments.Include(row => row.Parcels).AsSplitQuery()),
            "projection" => Shipments.Select(row => new { Shipment = row, row.Id }).AsAsyncEnumerable().Select(row => row.Shipment),
            "raw SQL" => Db.Shipments.FromSql($"SELECT * FROM Shipments").OrderBy(row => row.Id).AsAsyncEnumerable(),
            "split query" => Shipments.Include(row => row.Parcels).AsSplitQuery().AsAsyncEnumerable(),
            _ => Shipments.AsAsyncEnumerable(),
        };

        await Scope.RunLockedAsync(async () =>
        {
            await foreach (var shipment in rows)
            {
                shipment.Capacity--;
                (await SaveAndClearAsync()).ShouldBe(1);
            }
        });

        ReadCapacities().ShouldBe([9, 9, 5]);

        // Without Select, ToAsyncEnumerable would run the query asynchronously.
        static IAsyncEnumerable<Shipment> ReadSynchronously(IEnumerable<Shipment> query) => query.Select(row => row).ToAsyncEnumerable();
    }

    [Fact]
    public async Task Each_row_is_tracked_after_a_clear_as_it_is_without_the_fence()
    {
        var expected = Scope.Read(DescribeEachRow);
        await Db.Shipments.Include(row => row.Client).SingleAsync(row => row.Id == 3);

        await Scope.RunLockedAsync(() =>
        {
            DescribeEachRow(Db).ShouldBe(expected);
            return Task.CompletedTask;
        });

        // The debug view has the state, values and navigations of all entries. The first row is omitted, because it precedes the first clear.
        static List<string> DescribeEachRow(DepotDb db)
        {
            var query = db.Shipments.Include(row => row.Client).Include(row => row.Parcels).Include(row => row.Routes).Include(row => row.Slot);
            List<string> views = [];
            foreach (var shipment in query.AsSingleQuery().OrderByDescending(row => row.Id))
            {
                db.ChangeTracker.DetectChanges();
                var loaded = db.Entry(shipment).Navigations.Where(navigation => navigation.IsLoaded).Select(navigation => navigation.Metadata.Name);
                views.Add($"{string.Join(' ', loaded)}\n{db.ChangeTracker.DebugView.LongView}");
                db.ChangeTracker.Clear();
            }

            return views[1..];
        }
    }

    [Fact]
    public async Task Changes_to_included_and_owned_objects_are_saved_after_a_clear()
    {
        await LoadOutdatedShipmentAsync();

        await Scope.RunLockedAsync(async () =>
        {
            await foreach (var shipment in Shipments.Include(row => row.Client).Include(row => row.Routes).AsAsyncEnumerable())
            {
                shipment.Client!.Credit++;
                shipment.Destination = new Place { City = "Rome" };
                shipment.Stops[1].City = "Bern";
                shipment.Routes.Clear();
                await SaveAndClearAsync();
            }
        });

        var client = Scope.Read(db => db.Clients.Include(row => row.Shipments).ThenInclude(row => row.Routes).AsSingleQuery().Single());
        client.Credit.ShouldBe(3);
        client.Shipments.Select(row => (row.Destination.City, row.Stops[0].City, row.Stops[1].City, row.Routes.Count))
            .ShouldBe(Enumerable.Repeat(("Rome", "Kiel", "Bern", 0), 3));
    }

    [Fact]
    public async Task Loop_receives_the_instances_that_it_has_loaded_again_after_a_clear()
    {
        await LoadOutdatedShipmentAsync();

        await Scope.RunLockedAsync(async () =>
        {
            await foreach (var shipment in Shipments.Include(row => row.Client).AsAsyncEnumerable())
            {
                shipment.Capacity--;
                shipment.Client!.Credit++;
                await SaveAndClearAsync();
                await Db.Clients.FindAsync(1);
                await Db.Shipments.FindAsync(3);
            }
        });

        ReadCapacities().ShouldBe([5, 9, 9]);
        Scope.Read(db => db.Clients.Single().Credit).ShouldBe(3);
    }

    [Fact]
    public async Task Loop_that_detaches_a_shared_entity_still_saves_its_later_changes()
    {
        await LoadOutdatedShipmentAsync();

        await Scope.RunLockedAsync(async () =>
        {
            await foreach (var parcel in Db.Parcels.Include(row => row.Shipment).AsAsyncEnumerable())
            {
                var shipment = parcel.Shipment;
                shipment.Capacity--;
                await Db.SaveChangesAsync();
                Db.Entry(parcel).State = EntityState.Detached;
                Db.Entry(shipment).State = EntityState.Detached;
            }
        });

        ReadCapacities().ShouldBe([4, 10, 10]);
    }

    [Fact]
    public async Task Loop_throws_instead_of_returning_an_entity_with_changes_that_it_has_discarded()
    {
        await LoadOutdatedShipmentAsync();

        var failure = await Should.ThrowAsync<InvalidOperationException>(() => Scope.RunLockedAsync(async () =>
        {
            await foreach (var shipment in Shipments.Include(row => row.Client).AsAsyncEnumerable())
            {
                shipment.Client!.Credit++;
                Db.ChangeTracker.Clear();
            }
        }));

        failure.Message.ShouldContain("it has changes that were not saved");
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Query_reads_one_row_at_a_time_if_it_leads_to_no_entity_from_before_the_lock(bool isProjectionAfterClear)
    {
        await Db.Scans.LoadAsync();

        await Scope.RunLockedAsync(async () =>
        {
            if (isProjectionAfterClear)
                Db.ChangeTracker.Clear();
            var ids = isProjectionAfterClear
                ? Shipments.Select(row => row.ToSummary()).AsAsyncEnumerable().Select(summary => summary.Id)
                : Shipments.AsAsyncEnumerable().Select(shipment => shipment.Id);

            var trackedCounts = await ids.Select(_ => Db.ChangeTracker.Entries<Shipment>().Count()).ToListAsync();

            trackedCounts.ShouldBe([1, 2, 3]);
        });
    }

    private async Task<int> SaveAndClearAsync()
    {
        var written = await Db.SaveChangesAsync();
        Db.ChangeTracker.Clear();
        return written;
    }
}
