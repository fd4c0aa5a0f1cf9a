using RedisLocking.Benchmarks.Scenarios;
using RedisLocking.TestSupport;

namespace RedisLocking.Fencing.Tests.Sql;

/// <summary>Verifies the round trip counts that the <c>fencing</c> benchmark reports.</summary>
[Tier.System]
public sealed class RoundTripTests(PostgresServerFixture postgres)
{
    [Fact]
    public async Task Fencing_adds_few_round_trips_to_a_transaction_on_PostgreSQL()
    {
        await using var trips = await FencedRoundTrips.StartAsync(postgres.Server);

        var counts = await trips.CountAsync();

        // A guard costs one round trip. [Fenced] also verifies its transaction before the commit. An application-managed transaction records the token, and
        // marks itself before its first write. Its commit carries the check. Each raw query has a separate check, because it might write.
        var extraRoundTrips = counts.Select(count => count.Fenced - count.Plain);
        extraRoundTrips.ShouldBe(
        [
            1, // SqlFence
            1, // SqlFence with three locks and an idle limit
            1, // GuardAsync in EF Core
            3, // [Fenced]
            2, // [Locked] with an application-managed transaction
            0, // A query and a save without a transaction, which carry the statements of the fence
            0, // The same under three locks
            11, // Ten FromSql reads
        ]);
    }
}
