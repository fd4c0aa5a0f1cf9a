using System.Diagnostics;
using RedisLocking.AspNetCore.Diagnostics;
using RedisLocking.AspNetCore.Idempotency;

namespace RedisLocking.AspNetCore.Tests.Idempotency;

/// <summary>Tests the response rules in every reachable state, including states in which middleware has called the endpoint multiple times.</summary>
[Tier.Unit]
public sealed class AnswerRulesTests
{
    private static readonly bool[] Both = [false, true];
    private static readonly List<AnswerState> States = FindStates();

    private static readonly IdempotencyPolicy[] Policies =
        [.. from once in Both from keeps in Both select new IdempotencyPolicy { AtMostOnce = once, KeepStatus = _ => keeps }];

    private static readonly KeptAnswer[] Answers =
    [
        .. from status in (int[])[200, 302, 399, 400, 409, 500]
           from hasBody in Both
           select new KeptAnswer(status, [], hasBody ? new byte[1] : default(ReadOnlyMemory<byte>?)),
    ];

    private static IEnumerable<(AnswerState State, IdempotencyPolicy Policy, KeptAnswer Answer)> Stored =>
        from state in States from policy in Policies from answer in Answers where AnswerRules.ShouldStore(state, policy, answer) select (state, policy, answer);

    private static IEnumerable<(AnswerState State, IdempotencyPolicy Policy, RunEnd End, Delivery Delivery)> Deliveries =>
        from state in States
        from policy in Policies
        from answer in Answers.Append(null)
        where answer is null || !state.IsHeldBack
        from reply in Enum.GetValues<StoreReply>()
        where (reply is not StoreReply.NotAsked) == (answer is not null && AnswerRules.ShouldStore(state, policy, answer))
        from bits in Enumerable.Range(0, 64)
        let end = new RunEnd(answer, reply)
        {
            IsLost = (bits & 1) != 0,
            IsAborted = (bits & 2) != 0,
            IsStopped = (bits & 4) != 0,
            IsPassedOn = (bits & 8) != 0,
            IsInnermost = (bits & 16) != 0,
            HasMessageCommitted = (bits & 32) != 0,
        }
        select (state, policy, end, AnswerRules.Deliver(state, policy, end));

    [Fact]
    public void Every_stage_is_reached_without_an_illegal_change() =>
        States.Select(state => state.Stage).Distinct().ShouldBe(Enum.GetValues<AnswerStage>(), ignoreOrder: true);

    [Fact]
    public void An_illegal_change_throws()
    {
        var heldBack = default(AnswerState).HoldBack(DiscardReason.Outage);

        Should.Throw<UnreachableException>(() => heldBack.Commit());
        Should.Throw<UnreachableException>(() => heldBack.WriteInTransaction(hasBody: true));
        Should.Throw<UnreachableException>(() => heldBack.HoldBack(DiscardReason.None));
    }

    [Fact]
    public void Nothing_is_stored_after_a_transaction_that_failed() =>
        Stored.ShouldAllBe(row => !row.State.IsHeldBack && (row.State.IsCommitted || !row.State.IsInTransaction));

    [Fact]
    public void A_failure_never_replaces_an_answer_of_the_transaction() => Stored.ShouldAllBe(row => !row.State.IsInTransaction || row.Answer.Status < 400);

    [Fact]
    public void A_request_without_an_effect_is_stored_only_for_at_most_once_or_after_its_commit() =>
        Stored.ShouldAllBe(row => row.State.Reason == DiscardReason.None || row.Policy.AtMostOnce || row.State.IsInTransaction);

    [Fact]
    public void A_refusal_from_before_the_handler_is_never_stored() =>
        Stored.Where(row => row.State.Stage is AnswerStage.BeforeHandler or AnswerStage.CommittedBeforeHandler).ShouldAllBe(row => row.Answer.Status < 400);

    [Fact]
    public void A_client_gets_only_a_whole_answer_that_no_later_request_has_replaced() =>
        Deliveries.Where(row => row.Delivery.Reply is ClientReply.Answer or ClientReply.WithdrawableAnswer)
            .Where(row => row.End is { Answer.Body: null } or { Answer: null } or { Reply: StoreReply.Refused } or { IsAborted: true } or { IsPassedOn: true })
            .ShouldBeEmpty();

    [Fact]
    public void Nothing_is_written_behind_a_part_that_was_passed_on() =>
        Deliveries.Where(row => row.End.IsPassedOn).ShouldAllBe(row => row.Delivery.Reply == ClientReply.Nothing || row.Delivery.Reply == ClientReply.Abort);

    [Fact]
    public void A_client_whose_repeat_may_run_finds_the_key_released_and_is_not_told_that_the_answer_is_gone() =>
        Deliveries.Where(row => row.End.Reply is StoreReply.NotAsked).ShouldAllBe(row => row.Delivery.AwaitsRelease && row.Delivery.Reply != ClientReply.Gone);

    [Fact]
    public void Only_a_success_apart_from_its_data_is_withdrawn_and_only_without_UseIdempotency() =>
        Deliveries.Where(row => row.Delivery.Reply is ClientReply.WithdrawableAnswer)
            .ShouldAllBe(row => row.End.IsInnermost && row.End.Answer!.Status < 400 && row.End.Reply != StoreReply.NotAsked && row.State.Copy == DataCopy.None);

    [Fact]
    public void The_commit_of_a_message_is_reported_only_if_a_crash_would_repeat_it() =>
        Deliveries.Where(row => row.Delivery.IsBesideCommit)
            .ShouldAllBe(row => row.End.HasMessageCommitted && !row.Policy.AtMostOnce && row.State.Copy == DataCopy.None && !row.Delivery.AwaitsRelease);

    [Fact]
    public void Each_refusal_and_each_result_other_than_executed_is_logged() =>
        Deliveries.Where(row => row.Delivery is { Reply: ClientReply.Gone or ClientReply.Unavailable } or { Result: not IdempotencyResults.Executed })
            .ShouldAllBe(row => row.Delivery.Problem != AnswerProblem.None);

    private static List<AnswerState> FindStates()
    {
        List<AnswerState> found = [default];
        for (var index = 0; index < found.Count; index++)
            found.AddRange([.. Successors(found[index]).Except(found)]);
        return found;
    }

    // A request whose response is suppressed never begins a transaction.
    private static IEnumerable<AnswerState> Successors(AnswerState state) =>
    [
        state.BeginHandler(), state.Discard(), state.KeepByEndpoint(), state.HoldBack(DiscardReason.Outdated), state.HoldBack(DiscardReason.Outage),
        .. state.IsHeldBack ? [] : (AnswerState[])[state.WriteInTransaction(hasBody: true), state.WriteInTransaction(hasBody: false), state.Commit()],
    ];
}
