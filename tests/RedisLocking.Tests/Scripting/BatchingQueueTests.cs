using RedisLocking.TestSupport;
using RedisLocking.Tests.Waiting;

namespace RedisLocking.Tests.Scripting;

/// <summary>
/// Verifies that calls that arrive while others are in flight are batched, and that a failure of one call doesn't affect the rest of its batch.
/// </summary>
[Tier.System]
public sealed class BatchingQueueTests : DedicatedRedisTestBase
{
    private const int Count = 160;

    // Regardless of timing, 8 to 64 calls are sent before the first reply and the next 64 are sent when it arrives. This index is always in that batch.
    private const int InCompany = 68;
    private const string InCompanyKey = "locks:{n68}";

    private Peer _peer = null!;

    public override async ValueTask InitializeAsync()
    {
        await base.InitializeAsync();
        _peer = DisposeAfterTest(await Peer.OpenAsync(Server));
    }

    [Fact]
    public async Task Acquires_and_releases_that_come_together_travel_together()
    {
        var before = _peer.Network.ScriptCalls;
        var leases = await Task.WhenAll(await TravelAsync()).WithPatience();
        leases.ShouldAllBe(lease => lease != null);
        leases.Select(lease => lease!.FencingToken).ShouldBeUnique();
        leases.Select(lease => lease!.LeaseId).ShouldBeUnique();
        (await Server.KeysAsync()).Length.ShouldBe(Count + 1);

        _peer.Network.HoldReplies();
        var releases = leases.Select(lease => lease!.ReleaseAsync().AsTask()).ToArray();
        _peer.Network.PassReplies();

        (await Task.WhenAll(releases).WithPatience()).ShouldAllBe(ours => ours);
        LargestCall("release").ShouldBe(64);
        (_peer.Network.ScriptCalls - before).ShouldBeLessThan(Count / 2);
        (await Server.KeysAsync()).ShouldBe(["locks:token"]);
    }

    [Fact]
    public async Task A_key_of_another_type_fails_its_own_lock_with_its_own_message_and_not_its_company()
    {
        await Server.CliAsync("RPUSH", InCompanyKey, "somebody's list");
        await Server.CliAsync("SET", "locks:{n70}", "somebody's text");

        var acquires = await TravelAsync();

        foreach (var (index, why) in new[] { (InCompany, "holds what this version did not write"), (70, "no lease id") })
        {
            var failure = await Should.ThrowAsync<LockUnavailableException>(() => acquires[index].WithPatience());
            failure.Name.Value.ShouldBe($"n{index}");
            failure.Message.ShouldContain(why);
        }

        var leases = await Task.WhenAll(acquires.Where((_, index) => index is not (InCompany or 70))).WithPatience();
        leases.ShouldAllBe(lease => lease != null);
        await ReleaseAsync(leases);
        (await Server.KeysAsync()).ShouldBe(["locks:token", InCompanyKey, "locks:{n70}"]);
    }

    [Fact]
    public async Task A_held_lock_refuses_its_own_call_and_not_its_company()
    {
        await Server.CliAsync("SET", InCompanyKey, "v1/other/1/zzz/1", "PX", "60000");

        var leases = await Task.WhenAll(await TravelAsync()).WithPatience();

        leases.Select((lease, index) => (Granted: lease != null, index)).ShouldAllBe(result => result.Granted == (result.index != InCompany));
        await ReleaseAsync(leases);
    }

    [Fact]
    public async Task An_acquire_that_is_cancelled_while_it_travels_with_company_is_given_back_and_its_company_stays()
    {
        using var cancellation = new CancellationTokenSource();
        var acquires = await TravelAsync(cancelled: (InCompany, cancellation.Token), run: async () =>
        {
            await Eventually.BecomesTrueAsync(async () => (await Server.KeysAsync()).Contains(InCompanyKey), "the call has run");
            await cancellation.CancelAsync();
        });

        await Should.ThrowAsync<OperationCanceledException>(() => acquires[InCompany].WithPatience());
        var leases = await Task.WhenAll(acquires.Where((_, index) => index != InCompany)).WithPatience();
        leases.ShouldAllBe(lease => lease != null);
        await Eventually.BecomesTrueAsync(async () => !(await Server.KeysAsync()).Contains(InCompanyKey), "the canceled acquire was released");
        await Eventually.BecomesTrueAsync(() => _peer.Locks.Sweeping == 0, "nothing is swept");
        foreach (var lease in leases)
            lease!.ThrowIfLost();
        await ReleaseAsync(leases);
    }

    [Fact]
    public async Task Releases_beside_a_lock_whose_queue_is_of_another_type_are_answered_each_for_itself()
    {
        var leases = await Task.WhenAll(await TravelAsync()).WithPatience();
        await Server.CliAsync("APPEND", InCompanyKey, "+");
        await Server.CliAsync("SET", InCompanyKey + ":queue", "somebody's text");

        _peer.Network.HoldReplies();
        var releases = leases.Select(lease => lease!.ReleaseAsync().AsTask()).ToArray();
        _peer.Network.PassReplies();

        (await Task.WhenAll(releases).WithPatience()).ShouldAllBe(ours => ours);
        (await Server.KeysAsync()).ShouldBe(["locks:token", InCompanyKey + ":queue"]);
    }

    [Fact]
    public async Task Renewals_that_are_due_together_travel_together_and_a_lost_lock_is_lost_alone()
    {
        await using var renewing = await Peer.OpenAsync(Server, "short", options => options.Ttl = TimeSpan.FromSeconds(3));
        var leases = new List<ILockLease>();
        for (var index = 0; index < Count; index++)
            leases.Add(await renewing.Locks.Mutex($"n{index}").AcquireAsync(TimeSpan.Zero).WithPatience());

        await Server.CliAsync("DEL", "short:{n20}");
        await leases[20].UntilLostAsync(TimeSpan.FromSeconds(30));

        await Eventually.BecomesTrueAsync(
            () => renewing.Measured.Sum("redislocking.renewals", "redislocking.lock.kind=mutex redislocking.result=renewed") >= 2 * Count, "all were renewed");
        leases.Where((_, index) => index != 20).ShouldAllBe(lease => !lease.Lost.IsCancellationRequested);
        await ReleaseAsync(leases);
    }

    /// <summary>
    /// Starts acquiring n0, n1, and so on while replies are held back. The first few calls are sent immediately, and the others are batched when the
    /// first reply arrives. The reply to that batch is held back until <paramref name="run"/> completes.
    /// </summary>
    private async Task<Task<ILockLease?>[]> TravelAsync((int Index, CancellationToken Token)? cancelled = null, Func<Task>? run = null)
    {
        _peer.Network.HoldReplies();
        var acquires = Enumerable.Range(0, Count)
            .Select(index => _peer.Locks.Mutex($"n{index}").TryAcquireAsync(cancelled is { } one && one.Index == index ? one.Token : default).AsTask())
            .ToArray();

        await Eventually.BecomesTrueAsync(async () => (await Server.KeysAsync()).Contains("locks:{n0}"), "the first call has run");
        _peer.Network.HoldRequests();
        _peer.Network.PassReplies();
        await Eventually.BecomesTrueAsync(() => LargestCall("acquire") == 64, "64 locks are sent in one call");
        _peer.Network.HoldReplies();
        _peer.Network.PassRequests();
        if (run is not null)
            await run();
        _peer.Network.PassReplies();
        return acquires;
    }

    private static Task ReleaseAsync(IEnumerable<ILockLease?> leases) =>
        Task.WhenAll(leases.OfType<ILockLease>().Select(lease => lease.DisposeAsync().AsTask())).WithPatience();

    private double LargestCall(string operation) => _peer.Measured.Max("redislocking.call.locks", $"redislocking.operation={operation}");
}
