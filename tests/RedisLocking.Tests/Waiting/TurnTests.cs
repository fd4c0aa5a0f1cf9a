using RedisLocking.Acquisition;
using RedisLocking.Leases;
using RedisLocking.Tests.Permits;
using RedisLocking.TestSupport;

namespace RedisLocking.Tests.Waiting;

/// <summary>
/// Verifies that with <see cref="RedisLockOptions.MaxTurn"/>, a process serves the callers that were already waiting, even if another process is
/// waiting.
/// </summary>
[Tier.Redis]
public sealed class TurnTests(RedisServerFixture redis) : TwoPeersTestBase(redis)
{
    private const int CallerCount = 4;

    /// <summary>Gets each lock kind with times in milliseconds, and the number of callers that are expected to be served in the first turn.</summary>
    public static MatrixTheoryData<string, (double MaxTurn, double RoundTrip, double Work, int Served)> Turns => new(
        ["mutex", "semaphore", "write"],
        [
            (25, 1.5, 3, CallerCount), // Callers that arrive later wait for the next turn.
            (7, 1.5, 3, 3),
            (25, 0.25, 3, 2), // 16 round trips have elapsed.
            (25, 1.5, 30, 1),
            (0, 1.5, 3, 1),
        ]);

    [Theory]
    [MemberData(nameof(Turns), DisableDiscoveryEnumeration = true)]
    public async Task Turn_ends_when_its_callers_are_served_or_its_round_trip_or_time_limit_is_reached(
        string kind, (double MaxTurn, double RoundTrip, double Work, int Served) turn)
    {
        await using var busy = await OpenAsync(turn.MaxTurn);
        var callers = await RequestWithRepliesHeldAsync(busy, kind);
        var other = AwaitAndReleaseAsync(WaitAsync(Elsewhere, kind));
        await Elsewhere.UntilJoinedAsync(kind: kind);
        await DeliverGrantAsync(busy, callers[0], turn.RoundTrip);
        callers.Add(WaitAsync(busy, kind));

        List<LockEntry> entries = [];
        foreach (var caller in callers)
        {
            await using var lease = (RedisLease)await caller;
            entries.Add(lease.Entry);

            // The work takes longer than a round trip, so a confirmation that was sent at its start arrives before the release.
            await Eventually.BecomesTrueAsync(() => !HasPendingTokenRequest(lease.Entry), "the confirmation has arrived");
            Time.Advance(TimeSpan.FromMilliseconds(turn.Work));
        }

        await other;
        entries.Count(entry => entry == entries[0]).ShouldBe(turn.Served);
    }

    [Theory]
    [InlineData("mutex")]
    [InlineData("semaphore")]
    public async Task Lock_entry_is_confirmed_while_a_caller_works(string kind)
    {
        await using var busy = await OpenAsync(maxTurn: 25);
        var callers = await BeginTurnAsync(busy, kind, roundTrip: 3);

        var token = (await callers[0]).FencingToken.Value;
        await Eventually.BecomesTrueAsync(async () => (await Server.CliAsync("GET", $"{Prefix}:token")).Number > token, "a call has reserved more tokens");

        foreach (var caller in callers)
            await AwaitAndReleaseAsync(caller);
    }

    [Fact]
    public async Task Concurrent_confirmation_reserves_a_token_for_each_caller()
    {
        await using var busy = await OpenAsync(maxTurn: 25);
        var callers = await BeginTurnAfterHandoffAsync(busy, callerCount: 20, roundTrip: 3);

        var lease = (RedisLease)await callers[0];
        await Eventually.BecomesTrueAsync(() => lease.Entry.Tokens.First > lease.FencingToken.Value, "the call has replaced the tokens of the acquisition");

        lease.Entry.Tokens.Remaining.ShouldBeGreaterThanOrEqualTo(callers.Count - 1);
        foreach (var caller in callers)
            await AwaitAndReleaseAsync(caller);
    }

    [Theory]
    [InlineData("mutex")]
    [InlineData("semaphore")]
    public async Task Lock_that_Redis_has_lost_is_not_passed_after_the_budget(string kind)
    {
        await using var busy = await OpenAsync(maxTurn: 25);
        var callers = await BeginTurnAsync(busy, kind, roundTrip: 1);
        var first = (RedisLease)await callers[0];

        // The clock is frozen, so only the other process's request makes the semaphore's queue entry detect the free lock.
        await Server.UntilQueuedAsync(Key, entries: kind == "mutex" ? 0 : 1);
        await Server.CliAsync("DEL", Key);
        Time.Advance(new RedisLockOptions().LocalPassBudget);

        await first.DisposeAsync();
        var other = AwaitAndReleaseAsync(WaitAsync(Elsewhere, kind));

        foreach (var caller in callers.Skip(1))
        {
            await using var lease = (RedisLease)await caller;
            lease.Entry.ShouldNotBe(first.Entry);
        }

        await other;
    }

    // The times are in milliseconds. The lock is released after the last round trip and the work.
    [Theory]
    [InlineData(5, 5, 9, true)]
    [InlineData(5, 5, 10, false)] // Three round trips have elapsed since the request.
    [InlineData(9, 9, 10, true)]
    [InlineData(9, 9, 11, false)] // The maximum of 20 ms has elapsed.
    [InlineData(5, 7, 8, false)] // The delayed reply doesn't extend the budget.
    public async Task Mutex_is_passed_without_a_new_confirmation_only_within_the_derived_budget(
        double roundTrip, double lastRoundTrip, double work, bool isPassed)
    {
        await using var busy = await Peer.OpenAsync(Server, Prefix, time: Time);

        // Opening the peer measures round trips of zero, which take up to two windows of 16 calls to be replaced.
        for (var call = 0; call < 32; call++)
        {
            var warmUpCallers = await RequestWithRepliesHeldAsync(busy, "mutex", callerCount: 1);
            await DeliverGrantAsync(busy, warmUpCallers[0], roundTrip);
            await AwaitAndReleaseAsync(warmUpCallers[0]);
        }

        var callers = await BeginTurnAfterHandoffAsync(busy, callerCount: 2, lastRoundTrip);
        var first = (RedisLease)await callers[0];

        // Any new confirmation finds the lock missing, which prevents the pass.
        await Server.CliAsync("DEL", Key);
        Time.Advance(TimeSpan.FromMilliseconds(work));

        (await first.ReleaseAsync().WithTestTimeout()).ShouldBe(isPassed);
        await using var second = (RedisLease)await callers[1];
        (second.Entry == first.Entry).ShouldBe(isPassed);
    }

    [Fact]
    public async Task Mutex_is_confirmed_once_shortly_before_its_expected_release_and_passes_without_another_call()
    {
        await using var busy = await OpenAsync(maxTurn: 25);
        var callers = await BeginSecondLeaseAsync(busy, firstHoldTime: 6);
        var holder = (RedisLease)await callers[1];
        var callsBefore = busy.Network.ScriptCalls;

        Time.Advance(TimeSpan.FromMilliseconds(4));
        busy.Network.ScriptCalls.ShouldBe(callsBefore);
        Time.Advance(TimeSpan.FromMilliseconds(1));
        await Eventually.BecomesTrueAsync(() => !HasPendingTokenRequest(holder.Entry), "the confirmation has arrived");
        Time.Advance(TimeSpan.FromMilliseconds(1));
        busy.Network.HoldReplies();

        (await holder.ReleaseAsync().WithTestTimeout()).ShouldBeTrue();
        busy.Network.ScriptCalls.ShouldBe(callsBefore + 1);
        busy.Network.PassReplies();
        await AwaitAndReleaseAsync(callers[2]);
    }

    [Fact]
    public async Task Delayed_confirmation_does_not_extend_a_mutex_beyond_MaxHold()
    {
        await using var busy = await OpenAsync(maxTurn: 25, maxHold: new RedisLockOptions().Ttl);
        var callers = await BeginSecondLeaseAsync(busy, firstHoldTime: 6);
        var holder = (RedisLease)await callers[1];
        var expiresAt = holder.Entry.ExpiresAt;

        Time.Advance(TimeSpan.FromMilliseconds(6));

        HasPendingTokenRequest(holder.Entry).ShouldBeFalse();
        holder.Entry.ExpiresAt.ShouldBe(expiresAt);
        await holder.DisposeAsync();
        await AwaitAndReleaseAsync(callers[2]);
    }

    private static bool HasPendingTokenRequest(LockEntry entry) =>
        entry.Owner is PermitCoordinator permit ? permit.HasPendingTokenRequest : entry.Tokens.HasPendingRequest;

    private Task<Peer> OpenAsync(double maxTurn, TimeSpan? maxHold = null)
    {
        return Peer.OpenAsync(Server, Prefix, Configure, Time);

        void Configure(RedisLockOptions options)
        {
            options.MaxTurn = TimeSpan.FromMilliseconds(maxTurn);
            options.MaxHold = maxHold;
        }
    }

    /// <summary>Passes a mutex from the first of three callers to the second, with round trips of 0.5 ms.</summary>
    private async Task<List<Task<ILockLease>>> BeginSecondLeaseAsync(Peer peer, double firstHoldTime)
    {
        var callers = await BeginTurnAfterHandoffAsync(peer, callerCount: 3, roundTrip: 0.5);
        var first = (RedisLease)await callers[0];
        Time.Advance(TimeSpan.FromMilliseconds(firstHoldTime));
        peer.Network.HoldReplies();
        var callsBefore = peer.Network.ScriptCalls;
        var release = first.ReleaseAsync().WithTestTimeout();
        await Eventually.BecomesTrueAsync(() => peer.Network.ScriptCalls > callsBefore, "the release requests a confirmation");
        await DeliverGrantAsync(peer, callers[1], roundTrip: 0.5);
        await release;
        return callers;
    }

    /// <summary>Completes when the first caller holds the lock. All callers arrive before Redis replies.</summary>
    private async Task<List<Task<ILockLease>>> BeginTurnAsync(Peer peer, string kind, double roundTrip)
    {
        var callers = await RequestWithRepliesHeldAsync(peer, kind);
        await DeliverGrantAsync(peer, callers[0], roundTrip);
        return callers;
    }

    /// <summary>Hands a mutex from the other process to the callers. The poll that acquires it reserves a fencing token for each of them.</summary>
    private async Task<List<Task<ILockLease>>> BeginTurnAfterHandoffAsync(Peer peer, int callerCount, double roundTrip)
    {
        var holder = await WaitAsync(Elsewhere, "mutex");
        var callers = Enumerable.Range(0, callerCount).Select(_ => WaitAsync(peer, "mutex")).ToList();
        await peer.UntilJoinedAsync();
        var pollHeld = peer.Network.HoldRequestsFromNextScriptCall();
        await holder.DisposeAsync();
        await pollHeld.WithTestTimeout();
        Time.Advance(TimeSpan.FromMilliseconds(roundTrip));
        peer.Network.PassRequests();
        return callers;
    }

    private async Task<List<Task<ILockLease>>> RequestWithRepliesHeldAsync(Peer peer, string kind, int callerCount = CallerCount)
    {
        peer.Network.HoldReplies();
        List<Task<ILockLease>> callers = [.. Enumerable.Range(0, callerCount).Select(_ => WaitAsync(peer, kind))];
        await Eventually.BecomesTrueAsync(async () => (await Server.CliAsync("EXISTS", Key)).Number == 1, "Redis has granted the lock");
        return callers;
    }

    private async Task DeliverGrantAsync(Peer peer, Task<ILockLease> firstCaller, double roundTrip)
    {
        Time.Advance(TimeSpan.FromMilliseconds(roundTrip));
        peer.Network.PassReplies();
        await firstCaller;
    }
}
