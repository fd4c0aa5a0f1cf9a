using static RedisLocking.FaultTests.Histories.HistoryBuilder;

namespace RedisLocking.FaultTests.Histories;

public sealed class OrderTests
{
    [Fact]
    public void Lower_token_for_a_later_request_is_reported_with_both_acquisitions()
    {
        // Simulate a plain counter that is reset by a flush.
        var flush = new Fault(Ms(15), "redis", "FLUSHALL", Ms(15));
        var violation = new HistoryBuilder().Held("a", 0, 10, token: 7).Then(flush).Held("b", 20, 30, token: 1).SingleViolation();

        violation.Check.ShouldBe("tokens increase in acquisition order");
        violation.Message.ShouldBe("job was granted with token 1 after it had been granted with 7");

        // The excerpt contains the request and the acquisition of both leases, and the flush.
        violation.Excerpt.Count.ShouldBe(5);
        violation.Excerpt.ShouldContain(flush);
    }

    [Fact]
    public void Waiter_that_acquires_after_a_release_must_have_a_greater_token() =>
        new HistoryBuilder().Held("a", 0, 10, token: 7).Held("b", 11, 30, token: 6, requestedAt: -5)
            .SingleViolation().Check.ShouldBe("tokens increase in acquisition order");

    [Fact]
    public void In_a_fault_window_only_request_order_constrains_tokens()
    {
        var rules = new CampaignRules { Windows = [new FaultWindow(Ms(5), Ms(6), "a failover")] };

        new HistoryBuilder().Held("b", 5, 6, token: 7, requestedAt: 0).Held("a", 8, 9, token: 6, requestedAt: 0).Check(rules).IsClean.ShouldBeTrue();
        new HistoryBuilder().Held("b", 5, 6, token: 7, requestedAt: 0).Held("a", 8, 9, token: 6, requestedAt: 7).Check(rules).IsClean.ShouldBeFalse();
    }

    [Fact]
    public void Concurrent_readers_can_receive_tokens_in_any_order() =>
        new HistoryBuilder().Held("a", 3, 10, token: 2, requestedAt: 0, @as: HeldAs.Reader).Held("b", 4, 12, token: 1, requestedAt: 0, @as: HeldAs.Reader)
            .Check().IsClean.ShouldBeTrue();

    [Fact]
    public void Writer_must_have_a_greater_token_than_all_previous_readers() =>
        new HistoryBuilder().Held("a", 3, 10, token: 3, @as: HeldAs.Reader, requestedAt: 0).Held("b", 4, 11, token: 5, @as: HeldAs.Reader, requestedAt: 0)
            .Held("c", 12, 13, token: 4, @as: HeldAs.Writer, requestedAt: 0)
            .SingleViolation().Message.ShouldBe("job was granted with token 4 after it had been granted with 5");

    [Fact]
    public void Duplicate_token_on_one_lock_is_a_violation() =>
        new HistoryBuilder().Held("a", 0, 10, token: 7).Held("b", 20, 30, token: 7).SingleViolation().Message.ShouldBe("2 grants have the token 7 of job");

    [Fact]
    public void Duplicate_lease_ID_is_a_violation_even_across_locks() =>
        new HistoryBuilder().Held("a", 0, 10, token: 1, id: "v1/x").Held("b", 20, 30, token: 2, lockName: "other", id: "v1/x")
            .SingleViolation().Message.ShouldBe("2 grants have the lease id v1/x");

    [Fact]
    public void Equal_tokens_on_different_locks_are_not_a_violation() =>
        new HistoryBuilder().Held("a", 0, 10, token: 7, lockName: "one").Held("b", 20, 30, token: 7, lockName: "two").Check().IsClean.ShouldBeTrue();
}
