namespace RedisLocking.FaultTests.Histories;

public sealed class LeaseRetentionTests
{
    private const string Witness = "probe-7-witness";

    [Fact]
    public void Leases_lost_while_their_witness_is_held_are_reported_as_one_violation()
    {
        var violation = CreateWithWitness().Loses("a", from: 10, at: 2900, "probe-7-1").Loses("a", from: 10, at: 2950, "probe-7-2").SingleViolation();

        violation.Check.ShouldBe("a long job keeps its lock");
        violation.Message.ShouldBe("a lost 2 of the leases probe-7-*, although Redis and the network were healthy");
    }

    [Fact]
    public void Lost_lease_is_allowed_if_its_witness_is_also_lost() =>
        new HistoryBuilder().Loses("a", from: 0, at: 2950, Witness).Loses("a", from: 10, at: 2900, "probe-7-1").Check().IsClean.ShouldBeTrue();

    [Fact]
    public void Witness_does_not_apply_to_other_locks_or_other_times() =>
        CreateWithWitness()
            .Loses("a", from: 10, at: 2900, "job")
            .Loses("a", from: 10, at: 3100, "probe-7-1")
            .Loses("a", from: -900, at: 20, "probe-7-2")
            .Check().IsClean.ShouldBeTrue();

    private static HistoryBuilder CreateWithWitness() => new HistoryBuilder().Held("a", 0, 3000, token: 1, lockName: Witness);
}
