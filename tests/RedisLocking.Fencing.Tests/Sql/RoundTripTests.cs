using RedisLocking.Benchmarks.Scenarios;
using RedisLocking.TestSupport;

namespace RedisLocking.Fencing.Tests.Sql;

/// <summary>The counts of the benchmark <c>fencing</c>.</summary>
[Tier.System]
public sealed class RoundTripTests(PostgresServerFixture postgres)
{
    [Fact]
    public async Task Fencing_adds_few_round_trips_to_a_transaction_on_PostgreSQL()
    {
        await using var trips = await FencedRoundTrips.StartAsync(postgres.Server);

        var counts = await trips.CountAsync();

        // A guard is one. [Fenced] also proves its transaction before the commit. An own transaction has a claim and a check,
        // for any number of locks. Each raw query has its check, because it may write.
        counts.Select(count => count.Fenced - count.Plain).ShouldBe([1, 1, 1, 2, 2, 2, 2, 11]);
    }
}
