using RedisLocking.Tests.Waiting;
using RedisLocking.TestSupport;

namespace RedisLocking.Tests.Permits;

/// <summary>Verifies that within the pass budget, a permit or write lock is passed to the next local waiter that made the same request.</summary>
[Tier.Redis]
public sealed class PermitPassTests(RedisServerFixture redis) : TwoPeersTestBase(redis)
{
    [Theory]
    [InlineData("semaphore", 5)]
    [InlineData("write", 1)]
    [NotOnGarnet]
    public async Task Ten_thousand_waiters_use_one_queue_entry_per_permit_and_are_served_in_order_with_few_commands(string kind, int permits)
    {
        var holders = await Task.WhenAll(Enumerable.Range(0, permits).Select(_ => WaitAsync(Here, kind, permits)));
        var before = Here.Network.ScriptCalls;
        var waiters = Enumerable.Range(0, 10_000).Select(_ => AwaitAndReleaseAsync(CreateLock(Here, kind, permits).AcquireAsync(LongWait).AsTask())).ToArray();
        await Server.UntilQueuedAsync(Key, entries: permits);

        foreach (var holder in holders)
            (await holder.ReleaseAsync().WithTestTimeout()).ShouldBeTrue();

        FencingToken[] tokens = [.. holders.Select(holder => holder.FencingToken), .. await Task.WhenAll(waiters).WithTestTimeout()];
        tokens.ShouldBe(tokens.Distinct().Order());
        (Here.Network.ScriptCalls - before).ShouldBeLessThan(60);
        Here.CountHandoffs("local", kind).ShouldBeGreaterThan(9_990);
        await UntilFreeAsync();
        (await AwaitAndReleaseAsync(WaitAsync(Elsewhere, kind, permits))).ShouldBeGreaterThan(tokens[^1]);
    }

    [Fact]
    public async Task Caller_that_arrives_after_an_acquisition_elsewhere_gets_a_greater_token_than_those_reserved_earlier()
    {
        var other = await WaitAsync(Elsewhere, "semaphore", permits: 2);
        var holder = await WaitAsync(Here, "semaphore", permits: 2);
        using var cancellation = new CancellationTokenSource();
        var first = WaitAsync(Here, "semaphore", permits: 2);
        var leaving = Enumerable.Range(0, 8)
            .Select(_ => CreateLock(Here, "semaphore", permits: 2).AcquireAsync(LongWait, cancellation.Token).AsTask())
            .ToArray();
        await holder.DisposeAsync();
        holder = await first;

        // Detaching issues a new token. The tokens reserved for the eight waiters remain, as do their queue entries, which the next waiters inherit.
        var detached = Elsewhere.Locks.Attach(await other.DetachAsync());
        var later = Enumerable.Range(0, 4).Select(_ => AwaitAndReleaseAsync(WaitAsync(Here, "semaphore", permits: 2))).ToArray();
        await cancellation.CancelAsync();
        await Should.ThrowAsync<OperationCanceledException>(() => Task.WhenAll(leaving).WithTestTimeout());
        await holder.DisposeAsync();

        (await Task.WhenAll(later)).ShouldAllBe(token => token > detached.FencingToken);
        await detached.ReleaseAsync();
    }

    [Theory]
    [InlineData("semaphore")]
    [InlineData("write")]
    public async Task Passed_lease_is_invalid_and_its_successor_is_renewed(string kind)
    {
        var passed = await WaitAsync(Here, kind);
        var waiting = WaitAsync(Here, kind);
        await Here.UntilJoinedAsync(kind: kind);

        (await passed.ReleaseAsync().WithTestTimeout()).ShouldBeTrue();

        var lease = await waiting;
        Here.CountHandoffs("local", kind).ShouldBe(1);
        lease.LeaseId.ShouldNotBe(passed.LeaseId);
        Should.Throw<LockLostException>(passed.ThrowIfLost).Message.ShouldContain("was released");
        await passed.DisposeAsync();
        Time.Advance(lease.Ttl!.Value / 2);
        await Eventually.BecomesTrueAsync(
            () => Here.Measured.Sum("redislocking.renewals", $"redislocking.lock.kind={kind} redislocking.result=renewed") == 1, "the lease was renewed");
        (await lease.ReleaseAsync().WithTestTimeout()).ShouldBeTrue();
        await UntilFreeAsync();
    }

    [Theory]
    [InlineData("semaphore")]
    [InlineData("write")]
    public async Task Waiter_in_another_process_waits_no_longer_than_the_pass_budget(string kind)
    {
        var holder = await WaitAsync(Here, kind);
        var other = WaitAsync(Elsewhere, kind);
        await Server.UntilQueuedAsync(Key);
        var withinBudget = WaitAsync(Here, kind);
        var afterBudget = WaitAsync(Here, kind);

        await holder.DisposeAsync();
        holder = await withinBudget;
        EndTurn();
        await holder.DisposeAsync();

        holder = await other;
        afterBudget.IsCompleted.ShouldBeFalse();
        var otherProcessToken = await AwaitAndReleaseAsync(Task.FromResult(holder));
        var afterBudgetToken = await AwaitAndReleaseAsync(afterBudget);
        otherProcessToken.ShouldBeLessThan(afterBudgetToken);
    }

    [Theory]
    [InlineData(null, 3)]
    [InlineData(1, 1)]
    public async Task Token_request_restarts_the_budget_unless_another_process_waits_or_changed_the_size(int? newSize, int expectedPasses)
    {
        var other = await CreateLock(Elsewhere, "semaphore", permits: 2).AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var holder = await WaitAsync(Here, "semaphore", permits: 2);

        // An attempt with another size changes the size of the semaphore, even though it fails to acquire a permit.
        if (newSize is { } size)
            (await CreateLock(Elsewhere, "semaphore", size).TryAcquireAsync().WithTestTimeout()).ShouldBeNull();

        // Each waiter arrives after the last token request, so it needs a new request.
        for (var round = 1; round <= 3; round++)
        {
            var wasPassedInEveryRound = Here.CountHandoffs("local", "semaphore") == round - 1;
            if (!wasPassedInEveryRound)
                break;

            var waiting = WaitAsync(Here, "semaphore", permits: 2);
            await Here.UntilJoinedAsync(round, "semaphore");
            Time.Advance(0.75 * new RedisLockOptions().LocalPassBudget);
            await holder.DisposeAsync();

            // When the permit isn't passed, the waiter needs the other process to release its permit.
            if (round > expectedPasses)
                await other.DisposeAsync();
            holder = await waiting;
        }

        Here.CountHandoffs("local", "semaphore").ShouldBe(expectedPasses);
        await holder.DisposeAsync();
        await other.DisposeAsync();
    }

    [Fact]
    public async Task Without_a_pass_budget_callers_of_all_processes_are_served_in_order()
    {
        await using var strict = await Peer.OpenAsync(Server, Prefix, options => options.LocalPassBudget = TimeSpan.Zero);
        var holder = await WaitAsync(strict, "semaphore");
        List<Task<FencingToken>> waiters = [];
        foreach (var peer in (Peer[])[strict, strict, Elsewhere, strict])
        {
            waiters.Add(AwaitAndReleaseAsync(WaitAsync(peer, "semaphore")));
            await Server.UntilQueuedAsync(Key, entries: waiters.Count);
        }

        await holder.DisposeAsync();

        (await Task.WhenAll(waiters)).ShouldBeInOrder();
        strict.CountHandoffs("local", "semaphore").ShouldBe(0);
    }

    [Theory]
    [InlineData("semaphore")]
    [InlineData("write")]
    public async Task Waiters_with_different_options_keep_their_order_and_get_separate_entries(string kind)
    {
        var holder = await WaitAsync(Here, kind);
        var longer = WaitAsync(Here, kind, options: new LeaseOptions { Ttl = TimeSpan.FromMinutes(10) });
        var owned = WaitAsync(Here, kind, options: new LeaseOptions { Owner = "ann" });
        var sameOptions = WaitAsync(Here, kind);
        await Here.UntilJoinedAsync(kind: kind);

        await holder.DisposeAsync();

        await using (await longer)
            (await Server.CliAsync("PTTL", Key)).Number.ShouldBeInRange(500_000, 600_000);
        await using (await owned)
        {
            (await Server.GetHoldersAsync(Key)).ShouldHaveSingleItem().ShouldContain("ann/");
            sameOptions.IsCompleted.ShouldBeFalse();
        }

        await AwaitAndReleaseAsync(sameOptions);
        Here.CountHandoffs("local", kind).ShouldBe(0);
    }

    [Fact]
    public async Task MaxHold_restarts_for_each_holder_of_a_passed_permit()
    {
        var limited = new LeaseOptions { MaxHold = TimeSpan.FromSeconds(20) };
        await using var longBudgetPeer = await Peer.OpenAsync(Server, Prefix, options => options.LocalPassBudget = TimeSpan.FromSeconds(10), Time);
        var holder = await WaitAsync(longBudgetPeer, "semaphore", options: limited);
        Time.Advance(TimeSpan.FromSeconds(5));
        var waiting = WaitAsync(longBudgetPeer, "semaphore", options: limited);
        await longBudgetPeer.UntilJoinedAsync(kind: "semaphore");

        await holder.DisposeAsync();

        await using var lease = await waiting;
        longBudgetPeer.CountHandoffs("local", "semaphore").ShouldBe(1);

        // The first holder's MaxHold has elapsed after this step, but the second holder's hasn't.
        Time.Advance(TimeSpan.FromSeconds(18));
        lease.ThrowIfLost();
        Time.Advance(TimeSpan.FromSeconds(2));
        Should.Throw<LockLostException>(lease.ThrowIfLost).Message.ShouldContain("maximum allowed time");
    }

    [Fact]
    public async Task Smaller_semaphore_size_applies_after_the_pass_budget_expires()
    {
        var holders = await Task.WhenAll(WaitAsync(Here, "semaphore", permits: 2), WaitAsync(Here, "semaphore", permits: 2));
        var waiting = WaitAsync(Here, "semaphore", permits: 2);
        await Here.UntilJoinedAsync(kind: "semaphore");

        // An attempt with a smaller size changes the size of the semaphore, even though it fails to acquire a permit.
        (await CreateLock(Here, "semaphore", permits: 1).TryAcquireAsync().WithTestTimeout()).ShouldBeNull();
        EndTurn();

        await holders[0].DisposeAsync();

        (await Server.GetHoldersAsync(Key)).ShouldBe([holders[1].LeaseId]);
        await holders[1].DisposeAsync();
        await AwaitAndReleaseAsync(waiting);
    }
}
