using static RedisLocking.EntityFrameworkCore.Tests.Reloading.DepotDb;

namespace RedisLocking.EntityFrameworkCore.Tests.Reloading;

/// <summary>Tests the queries that read an entity from before the lock while EF Core builds their results.</summary>
[Tier.Unit]
public sealed class ProjectionTests(Databases databases) : DepotTest(databases)
{
    private static readonly Func<DepotDb, int, Task<Summary>> CompiledSummary =
        EF.CompileAsyncQuery((DepotDb db, int id) => db.Shipments.Where(row => row.Id == id).Select(row => row.ToSummary()).Single());

    [Theory]
    [InlineData("Single")]
    [InlineData("SingleAsync")]
    [InlineData("ToList")]
    [InlineData("ToListAsync")]
    [InlineData("ToDictionaryAsync")]
    [InlineData("compiled")]
    [InlineData("copy of the entity")]
    [InlineData("query filter")]
    public async Task Projection_over_an_outdated_entity_returns_the_current_value(string form)
    {
        await LoadOutdatedShipmentAsync();
        var shipments = Db.Shipments.Where(row => row.Id == 1);
        var summaries = shipments.Select(row => row.ToSummary());

        await Scope.RunLockedAsync(async () =>
        {
            var capacity = form switch
            {
                "Single" => summaries.Single().Capacity,
                "SingleAsync" => (await summaries.SingleAsync()).Capacity,
                "ToList" => summaries.ToList()[0].Capacity,
                "ToListAsync" => (await summaries.ToListAsync())[0].Capacity,
                "ToDictionaryAsync" => (await shipments.ToDictionaryAsync(row => row.Id, row => row.Capacity))[1],
                "compiled" => (await CompiledSummary(Db, 1)).Capacity,
                "copy of the entity" => (await shipments.Select(row => new Shipment { Capacity = row.ToSummary().Capacity }).SingleAsync()).Capacity,
                _ => (await shipments.Where(row => row.Client!.Id == 1).Select(row => row.ToSummary()).SingleAsync()).Capacity,
            };
            capacity.ShouldBe(6);
        });
    }

    [Fact]
    public async Task Raw_SQL_that_writes_runs_once_and_returns_the_current_values()
    {
        await Db.Clients.SingleAsync();

        await Scope.RunLockedAsync(async () =>
        {
            var clients = await Db.Clients.FromSql($"UPDATE Clients SET Credit = Credit + 1 RETURNING *").IgnoreQueryFilters().ToListAsync();
            clients.ShouldHaveSingleItem().Credit.ShouldBe(1);
        });

        Scope.Read(db => db.Clients.Single().Credit).ShouldBe(1);
    }

    [Fact]
    public async Task Projection_over_raw_SQL_is_not_repeated()
    {
        var client = await Db.Clients.SingleAsync();
        await Scope.ChangeElsewhereAsync(db => db.Clients.Single().Credit = 1);
        List<int> evaluations = [];

        await Scope.RunLockedAsync(() => Db.Clients.FromSql($"SELECT * FROM Clients").Select(row => Record(evaluations, row)).ToListAsync());

        evaluations.ShouldHaveSingleItem();
        client.Credit.ShouldBe(1);
    }

    [Fact]
    public async Task Projection_is_not_repeated_if_the_reload_changes_nothing()
    {
        await Db.Clients.SingleAsync();
        List<int> evaluations = [];

        await Scope.RunLockedAsync(() => Db.Clients.Select(row => Record(evaluations, row)).ToListAsync());

        evaluations.ShouldHaveSingleItem();
    }

    [Fact]
    public async Task Query_string_is_available_while_an_entity_is_stale()
    {
        await LoadOutdatedShipmentAsync();
        var expected = Db.Shipments.ToQueryString();

        await Scope.RunLockedAsync(() =>
        {
            Db.Shipments.ToQueryString().ShouldBe(expected);
            return Task.CompletedTask;
        });
    }

    private static int Record(List<int> evaluations, Client client)
    {
        evaluations.Add(client.Credit);
        return client.Credit;
    }
}
