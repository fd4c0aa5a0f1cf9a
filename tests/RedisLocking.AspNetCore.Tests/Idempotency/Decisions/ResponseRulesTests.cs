using System.Diagnostics;
using RedisLocking.AspNetCore.Diagnostics;
using RedisLocking.AspNetCore.Idempotency;

namespace RedisLocking.AspNetCore.Tests.Idempotency;

/// <summary>Tests the response rules in every reachable state, including states in which middleware has called the endpoint multiple times.</summary>
[Tier.Unit]
public sealed class ResponseRulesTests
{
    private static readonly bool[] Booleans = [false, true];
    private static readonly List<ResponseState> States = FindStates();

    private static readonly IdempotencyPolicy[] Policies =
    [
        .. from atMostOnce in Booleans
           from storesStatus in Booleans
           select new IdempotencyPolicy { AtMostOnce = atMostOnce, KeepStatus = _ => storesStatus },
    ];

    private static readonly StoredResponse[] Responses =
    [
        .. from status in (int[])[200, 302, 399, 400, 409, 500]
           from hasBody in Booleans
           select new StoredResponse(status, [], hasBody ? new byte[1] : default(ReadOnlyMemory<byte>?)),
    ];

    private static IEnumerable<(ResponseState State, IdempotencyPolicy Policy, StoredResponse Response)> Stored =>
        from state in States
        from policy in Policies
        from response in Responses
        where ResponseRules.ShouldStore(state, policy, response)
        select (state, policy, response);

    private static IEnumerable<(ResponseState State, IdempotencyPolicy Policy, RunOutcome Outcome, Delivery Delivery)> Deliveries =>
        from state in States
        from policy in Policies
        from response in Responses.Append(null)
        where response is null || !state.IsSuppressed
        let shouldStore = response is not null && ResponseRules.ShouldStore(state, policy, response)
        from reply in Enum.GetValues<StoreReply>()
        where (reply is not StoreReply.NotAttempted) == shouldStore // The store replies only if it's called.
        from bits in Enumerable.Range(0, 1 << 5) // Every combination of the five flags below.
        let outcome = new RunOutcome(response, reply)
        {
            IsLost = (bits & 1) != 0,
            IsAborted = (bits & 2) != 0,
            IsStopped = (bits & 4) != 0,
            IsForwarded = (bits & 8) != 0,
            IsInnermost = (bits & 16) != 0,
        }
        select (state, policy, outcome, ResponseRules.GetDelivery(state, policy, outcome));

    [Fact]
    public void Every_response_stage_is_reachable_through_valid_transitions() =>
        States.Select(state => state.Stage).Distinct().ShouldBe(Enum.GetValues<ResponseStage>(), ignoreOrder: true);

    [Fact]
    public void Invalid_response_state_transition_throws()
    {
        var suppressed = default(ResponseState).Suppress(DiscardReason.Outage);

        Should.Throw<UnreachableException>(() => suppressed.Commit());
        Should.Throw<UnreachableException>(() => suppressed.WriteInTransaction(hasBody: true));
        Should.Throw<UnreachableException>(() => suppressed.Suppress(DiscardReason.None));
    }

    [Fact]
    public void No_response_is_stored_after_a_failed_transaction() =>
        Stored.ShouldAllBe(row => !row.State.IsSuppressed && (row.State.IsCommitted || !row.State.IsWrittenInTransaction));

    [Fact]
    public void Error_response_never_replaces_a_response_stored_in_the_transaction() =>
        Stored.ShouldAllBe(row => !row.State.IsWrittenInTransaction || row.Response.Status < 400);

    [Fact]
    public void Discarded_response_is_stored_only_with_AtMostOnce_or_after_its_commit() =>
        Stored.ShouldAllBe(row => row.State.Reason == DiscardReason.None || row.Policy.AtMostOnce || row.State.IsWrittenInTransaction);

    [Fact]
    public void Rejection_before_the_handler_is_never_stored() =>
        Stored.Where(row => row.State.Stage is ResponseStage.BeforeHandler or ResponseStage.CommittedBeforeHandler)
            .ShouldAllBe(row => row.Response.Status < 400);

    [Fact]
    public void Client_receives_only_a_complete_response_that_has_not_been_superseded() =>
        Deliveries.Where(row => row.Delivery.ClientResponse is ClientResponse.EndpointResponse or ClientResponse.WithdrawableResponse)
            .Where(row => row.Outcome is { Response.Body: null } or { Response: null } or { StoreReply: StoreReply.Rejected }
                or { IsAborted: true } or { IsForwarded: true })
            .ShouldBeEmpty();

    [Fact]
    public void Nothing_is_appended_to_a_response_that_was_already_forwarded() =>
        Deliveries.Where(row => row.Outcome.IsForwarded)
            .ShouldAllBe(row => row.Delivery.ClientResponse == ClientResponse.Nothing || row.Delivery.ClientResponse == ClientResponse.Abort);

    [Fact]
    public void Non_final_response_waits_for_the_key_release_and_is_never_410() =>
        Deliveries.Where(row => row.Outcome.StoreReply is StoreReply.NotAttempted)
            .ShouldAllBe(row => row.Delivery.AwaitsRelease && row.Delivery.ClientResponse != ClientResponse.Gone);

    [Fact]
    public void Only_a_separately_stored_success_is_withdrawable_and_only_without_UseIdempotency() =>
        Deliveries.Where(row => row.Delivery.ClientResponse is ClientResponse.WithdrawableResponse)
            .ShouldAllBe(row => row.Outcome.IsInnermost && row.Outcome.Response!.Status < 400
                && row.Outcome.StoreReply != StoreReply.NotAttempted && row.State.WithData == StoredWithData.None);

    [Fact]
    public void Every_rejection_and_every_result_other_than_executed_is_logged() =>
        Deliveries
            .Where(row => row.Delivery is { ClientResponse: ClientResponse.Gone or ClientResponse.Unavailable }
                or { MetricResult: not IdempotencyResults.Executed })
            .ShouldAllBe(row => row.Delivery.Problem != ResponseProblem.None);

    /// <summary>Finds every state that is reachable from the initial state, by a breadth-first search.</summary>
    private static List<ResponseState> FindStates()
    {
        List<ResponseState> found = [default];
        for (var index = 0; index < found.Count; index++)
        {
            var newStates = GetSuccessors(found[index]).Except(found).ToList();
            found.AddRange(newStates);
        }

        return found;
    }

    private static IEnumerable<ResponseState> GetSuccessors(ResponseState state)
    {
        yield return state.BeginHandler();
        yield return state.Discard();
        yield return state.MarkStoredByEndpoint();
        yield return state.Suppress(DiscardReason.Outdated);
        yield return state.Suppress(DiscardReason.Outage);

        // A request whose response is suppressed never begins a transaction.
        if (state.IsSuppressed)
            yield break;

        yield return state.WriteInTransaction(hasBody: true);
        yield return state.WriteInTransaction(hasBody: false);
        yield return state.Commit();
    }
}
