namespace RedisLocking.FaultTests.Histories;

public sealed class LeasesLastTests
{
    private const string Witness = "probe-7-witness";

    [Fact]
    public void Leases_that_are_lost_while_their_witness_is_held_are_one_violation()
    {
        var violation = HeldWitness().Loses("a", 10, 2900, "probe-7-1").Loses("a", 10, 2950, "probe-7-2").OnlyViolation();

        violation.Check.ShouldBe("a long job keeps its lock");
        violation.Sentence.ShouldBe("a lost 2 of the leases probe-7-*, although Redis and the network were healthy");
    }

    [Fact]
    public void A_lease_may_be_lost_if_its_witness_is_lost_too() =>
        new Story().Loses("a", 0, 2950, Witness).Loses("a", 10, 2900, "probe-7-1").Check().IsClean.ShouldBeTrue();

    [Fact]
    public void A_witness_says_nothing_about_other_locks_or_other_times() =>
        HeldWitness().Loses("a", 10, 2900, "job").Loses("a", 10, 3100, "probe-7-1").Loses("a", -900, 20, "probe-7-2").Check().IsClean.ShouldBeTrue();

    private static Story HeldWitness() => new Story().Held("a", 0, 3000, token: 1, of: Witness);
}
