using RedisLocking.Benchmarks.Scenarios;
using RedisLocking.TestSupport;

namespace RedisLocking.Fencing.Tests.Sql;

/// <summary>The counts of the benchmark <c>fencing</c>.</summary>
public sealed class RoundTripTests(PostgresServerFixture postgres)
{
    [Fact]
    public async Task Fencing_adds_one_round_trip_to_a_transaction_on_PostgreSQL()
    {
        await using var trips = await FencedRoundTrips.StartAsync(postgres.Server);

        var counts = await trips.CountAsync();

        counts.Count.ShouldBe(4);
        counts.ShouldAllBe(count => count.Fenced == count.Plain + 1);
    }
}
