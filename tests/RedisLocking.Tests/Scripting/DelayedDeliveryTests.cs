using RedisLocking.TestSupport;

namespace RedisLocking.Tests.Scripting;

/// <summary>Tests replies that arrive in time, but then wait for a thread because the thread pool is blocked.</summary>
[Tier.System]
public sealed class DelayedDeliveryTests : DedicatedRedisTestBase
{
    // The worker's OperationDeadline is 2 s, and its leases are first renewed after 10 s.
    private static readonly TimeSpan BeyondDeadline = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan JustAfterDeadline = TimeSpan.FromSeconds(2.2);

    // Unless a test needs other names, each call uses its own name as the lock name or key.
    private static readonly string[] Acquisitions = ["mutex", "permit", "read-lock", "multiple-locks"];

    private TcpProxy _network = null!;
    private BusyProcess _process = null!;

    public override async ValueTask InitializeAsync()
    {
        await base.InitializeAsync();
        _network = DisposeAfterTest(TcpProxy.Start(Server.Port));
        _process = DisposeAfterTest(await BusyProcess.StartAsync(_network));
        await _process.ConnectAsync();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Every_kind_of_call_succeeds_although_the_pool_is_blocked_beyond_its_deadline(bool areScriptsCached)
    {
        string[] calls = [.. Acquisitions, "leader", "store-read", "store-write"];
        foreach (var call in calls)
            await _process.CallAsync(call, $"warm-up:{call}");
        await _process.CallAsync("mutex", "release");
        if (!areScriptsCached)
            await Server.CliAsync("SCRIPT", "FLUSH");

        await ReceiveWhileBlockedAsync([.. calls, "release"]);

        // The pool is still blocked, so this shows that the retry after NOSCRIPT doesn't need it.
        foreach (var name in Acquisitions.Append("store-write"))
            (await HasKeyAsync(name)).ShouldBeTrue(name);
        (await HasKeyAsync("release")).ShouldBeFalse();
        await UnblockAfterAsync(BeyondDeadline);
        await _process.ShouldSucceedAsync([.. calls, "release"]);
        await _process.ShouldHaveNoProblemsAsync();
    }

    [Fact]
    public async Task Store_writes_that_are_queued_behind_undelivered_replies_succeed()
    {
        // The store sends two batches at a time.
        string[] keys = ["a", "b", "c", "d", "e"];
        await ReceiveWhileBlockedAsync("store-write", keys);

        await UnblockAfterAsync(BeyondDeadline);

        await _process.ShouldSucceedAsync(keys);
        await _process.ShouldHaveNoProblemsAsync();
    }

    [Fact]
    public async Task Grant_that_is_delivered_after_its_TTL_is_not_given_to_the_caller()
    {
        await ReceiveWhileBlockedAsync(Acquisitions);

        await UnblockAfterAsync(LeaseOptions.DefaultTtl);

        foreach (var name in Acquisitions)
            (await _process.GetOutcomeAsync(name)).ShouldStartWith(nameof(LockUnavailableException), customMessage: name);
    }

    [Theory]
    [InlineData(5, "ok")]
    [InlineData(20, nameof(LockUnavailableException))]
    public async Task Reply_about_a_detached_lease_is_used_only_if_half_of_its_TTL_remains(int blockedSeconds, string expected)
    {
        string[] calls = ["detached", "detach", "check-detached"];
        await _process.CallAsync("mutex", "detach");
        await _process.CallAsync("detached", "check-detached");
        await ReceiveWhileBlockedAsync(calls);

        await UnblockAfterAsync(TimeSpan.FromSeconds(blockedSeconds));

        foreach (var call in calls)
            (await _process.GetOutcomeAsync(call)).ShouldStartWith(expected, customMessage: call);
    }

    [Theory]
    [InlineData("renew-detached", true, "ok")]
    [InlineData("renew-detached", false, "conflict")]
    [InlineData("hold-detached", true, "ok")]
    [InlineData("hold-detached", false, nameof(LockLostException))]
    public async Task Renewal_of_a_detached_lease_is_repeated_if_it_is_delivered_after_its_TTL(string call, bool stillExists, string expected)
    {
        await _process.CallAsync("detached", "order");
        await ReceiveWhileBlockedAsync(call, ["order"]);
        if (!stillExists)
            await Server.CliAsync("FLUSHALL");

        await UnblockAfterAsync(LeaseOptions.DefaultTtl);

        (await _process.GetOutcomeAsync("order")).ShouldStartWith(expected);
    }

    [Fact]
    public async Task Renewal_of_a_detached_lease_is_repeated_only_once()
    {
        await _process.CallAsync("detached", "order");
        await ReceiveWhileBlockedAsync("renew-detached", ["order"]);
        var secondRenewalHeld = _network.HoldRequestsFromNextScriptCall();
        await UnblockAfterAsync(LeaseOptions.DefaultTtl);
        await secondRenewalHeld;
        await _process.BlockPoolAsync();
        _network.PassRequests();
        await _process.ReceiveRepliesAsync();
        var scriptCalls = _network.ScriptCalls;

        await UnblockAfterAsync(LeaseOptions.DefaultTtl);

        // Another process might be renewing the lease, so the call doesn't fail.
        await _process.ShouldSucceedAsync("order");
        _network.ScriptCalls.ShouldBe(scriptCalls);
    }

    [Theory]
    [InlineData("mutex", null)]
    [InlineData("downgrade", "write-lock")]
    [InlineData("hold-detached", "detached")]
    public async Task Grant_that_Redis_lost_before_its_delivery_is_reported_as_lost_before_its_first_regular_renewal(string call, string? previousCall)
    {
        if (previousCall is not null)
            await _process.CallAsync(previousCall, "order");
        await ReceiveWhileBlockedAsync(call, ["order"]);
        await Server.CliAsync("FLUSHALL");
        await UnblockAfterAsync(BeyondDeadline);
        await _process.ShouldSucceedAsync("order");

        await _process.AdvanceAsync(TimeSpan.FromMilliseconds(10));

        await Eventually.BecomesTrueAsync(() => _process.IsLostAsync("order"), "the lease is lost");
    }

    [Fact]
    public async Task Caller_that_waits_for_a_thread_beyond_MaxHold_receives_no_lost_lease()
    {
        // The call has a MaxHold of 3 s, which also limits its TTL. A lost lease would cause a LockLostException.
        await ReceiveWhileBlockedAsync(["max-hold"]);

        await UnblockAfterAsync(BeyondDeadline);

        (await _process.GetOutcomeAsync("max-hold")).ShouldStartWith(nameof(LockUnavailableException));
    }

    [Theory]
    [InlineData(0, "conflict")]
    [InlineData(3, "ok")]
    public async Task Undelivered_conflict_does_not_apply_to_a_wait_that_outlasted_its_deadline(int waitSeconds, string expected)
    {
        await using var other = Providers.Open(Server);
        IDistributedLock[] conflicts = [other.Mutex("mutex"), other.Semaphore("permit", 1), other.WriteLock("read-lock"), other.Mutex("multiple-locks")];
        var leases = await Task.WhenAll(conflicts.Select(conflict => conflict.AcquireAsync(TimeSpan.Zero).AsTask()));
        await ReceiveWhileBlockedAsync(Acquisitions, TimeSpan.FromSeconds(waitSeconds));
        foreach (var lease in leases)
            await lease.ReleaseAsync();

        await UnblockAfterAsync(BeyondDeadline);

        foreach (var name in Acquisitions)
            (await _process.GetOutcomeAsync(name)).ShouldBe(expected, name);
    }

    [Fact]
    public async Task Synchronous_call_on_the_last_thread_fails_at_the_deadline_of_an_undelivered_grant()
    {
        await ReceiveWhileBlockedAsync("mutex", ["order"]);

        (await _process.TryAcquireSynchronouslyAsync("order", JustAfterDeadline)).ShouldBe(nameof(LockUnavailableException));
    }

    [Fact]
    public async Task Synchronous_call_on_the_last_thread_acquires_the_lock_behind_an_undelivered_release()
    {
        await _process.CallAsync("mutex", "order");
        await ReceiveWhileBlockedAsync("release", ["order"]);

        (await _process.TryAcquireSynchronouslyAsync("order", JustAfterDeadline)).ShouldBe("ok");
    }

    [Fact]
    public async Task Synchronous_call_for_another_lock_does_not_start_the_MaxHold_of_an_undelivered_grant()
    {
        await ReceiveWhileBlockedAsync(["max-hold"]);

        // A synchronous call can run other work only while it waits for its reply.
        _network.DelayToClient = TimeSpan.FromMilliseconds(50);
        (await _process.TryAcquireSynchronouslyAsync("other")).ShouldBe("ok");

        await UnblockAfterAsync(BeyondDeadline);

        (await _process.GetOutcomeAsync("max-hold")).ShouldStartWith(nameof(LockUnavailableException));
    }

    [Fact]
    public async Task Synchronous_call_for_another_lock_does_not_fail_an_undelivered_grant()
    {
        await ReceiveWhileBlockedAsync(["mutex"]);
        _network.HoldReplies();

        (await _process.TryAcquireSynchronouslyAsync("other", BeyondDeadline)).ShouldBe(nameof(LockUnavailableException));

        _network.PassReplies();
        await _process.UnblockPoolAsync();
        await _process.ShouldSucceedAsync("mutex");
    }

    [Fact]
    public async Task Undelivered_grant_is_removed_if_the_provider_is_disposed()
    {
        await ReceiveWhileBlockedAsync(["mutex"]);
        await _process.StartCallAsync("dispose", "provider");

        await _process.AdvanceAsync(JustAfterDeadline);

        await Eventually.BecomesTrueAsync(async () => !await HasKeyAsync("mutex"), "the lock is free while the pool is still blocked");
    }

    [Fact]
    public async Task Many_undelivered_releases_drop_no_log_entry()
    {
        await _process.CallAsync("many-mutexes", "item");
        await ReceiveWhileBlockedAsync("many-releases", ["item"]);

        await _process.UnblockPoolAsync();

        await _process.ShouldSucceedAsync("item");
        await _process.ShouldHaveNoProblemsAsync();
    }

    [Fact]
    public async Task First_call_of_a_new_provider_or_store_continues_on_the_thread_pool()
    {
        string[] calls = [.. Acquisitions, "session", "leader", "store-read", "store-write"];

        // A reply that arrives before it's awaited never continues on the reader.
        _network.DelayToClient = TimeSpan.FromMilliseconds(10);
        foreach (var call in calls)
        {
            await _process.OpenAsync();
            await _process.CallAsync(call, call);
        }

        await _process.ShouldHaveNoProblemsAsync();
    }

    private Task ReceiveWhileBlockedAsync(string[] calls, TimeSpan wait = default) =>
        ReceiveWhileBlockedAsync(calls.Select(call => (call, call)), wait);

    private Task ReceiveWhileBlockedAsync(string call, string[] names) => ReceiveWhileBlockedAsync(names.Select(name => (call, name)), TimeSpan.Zero);

    /// <summary>Blocks the thread pool, starts the calls, and waits until the process has read their replies.</summary>
    private async Task ReceiveWhileBlockedAsync(IEnumerable<(string Call, string Name)> calls, TimeSpan wait)
    {
        await _process.BlockPoolAsync();

        // A reply that arrives before it's awaited would be delivered on the caller's thread.
        _network.HoldReplies();
        foreach (var (call, name) in calls)
            await _process.StartCallAsync(call, name, wait);
        _network.PassReplies();
        await _process.ReceiveRepliesAsync();
    }

    private async Task UnblockAfterAsync(TimeSpan delay)
    {
        await _process.AdvanceAsync(delay);
        await _process.UnblockPoolAsync();
    }

    private async Task<bool> HasKeyAsync(string name)
    {
        var keys = await Server.CliAsync("KEYS", $"*{name}*");
        return keys.Texts.Any(key => !key!.Contains("warm-up", StringComparison.Ordinal));
    }
}
