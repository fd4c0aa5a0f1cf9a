using RedisLocking.Tests.Waiting;
using RedisLocking.TestSupport;

namespace RedisLocking.Tests.Scripting;

/// <summary>
/// Verifies that calls that arrive while others are in flight are batched, and that a failure of one call doesn't affect the rest of its batch.
/// </summary>
[Tier.System]
public sealed class BatchingQueueTests : DedicatedRedisTestBase
{
    private const int LockCount = 160;

    // Regardless of timing, 8 to 64 calls are sent before the first reply and the next 64 are sent when it arrives. This index is always in that batch.
    private const int BatchedIndex = 68;
    private const string BatchedKey = "locks:{n68}";

    private Peer _peer = null!;

    public override async ValueTask InitializeAsync()
    {
        await base.InitializeAsync();
        _peer = DisposeAfterTest(await Peer.OpenAsync(Server, time: new ManualTime()));
    }

    [Fact]
    public async Task Concurrent_acquires_and_releases_are_batched()
    {
        var before = _peer.Network.ScriptCalls;
        var leases = await Task.WhenAll(await StartBatchedAcquiresAsync()).WithTestTimeout();
        leases.ShouldAllBe(lease => lease != null);
        leases.Select(lease => lease!.FencingToken).ShouldBeUnique();
        leases.Select(lease => lease!.LeaseId).ShouldBeUnique();
        (await Server.GetKeysAsync()).Length.ShouldBe(LockCount + 1);

        _peer.Network.HoldReplies();
        var releases = leases.Select(lease => lease!.ReleaseAsync().AsTask()).ToArray();
        _peer.Network.PassReplies();

        (await Task.WhenAll(releases).WithTestTimeout()).ShouldAllBe(wasHeld => wasHeld);
        GetMaxBatchSize("release").ShouldBe(64);
        (_peer.Network.ScriptCalls - before).ShouldBeLessThan(LockCount / 2);
        (await Server.GetKeysAsync()).ShouldBe(["locks:token"]);
    }

    [Fact]
    public async Task Key_with_foreign_data_fails_only_its_own_call_in_a_batch()
    {
        await Server.CliAsync("RPUSH", BatchedKey, "foreign list");
        await Server.CliAsync("SET", "locks:{n70}", "foreign text");

        var acquires = await StartBatchedAcquiresAsync();

        foreach (var (index, reason) in new[] { (BatchedIndex, "holds what this version did not write"), (70, "no lease id") })
        {
            var failure = await Should.ThrowAsync<LockUnavailableException>(() => acquires[index].WithTestTimeout());
            failure.Name.Value.ShouldBe($"n{index}");
            failure.Message.ShouldContain(reason);
        }

        var leases = await Task.WhenAll(acquires.Where((_, index) => index is not (BatchedIndex or 70))).WithTestTimeout();
        leases.ShouldAllBe(lease => lease != null);
        await ReleaseAsync(leases);
        (await Server.GetKeysAsync()).ShouldBe(["locks:token", BatchedKey, "locks:{n70}"]);
    }

    [Fact]
    public async Task Held_lock_causes_a_conflict_only_for_its_own_call_in_a_batch()
    {
        await Server.CliAsync("SET", BatchedKey, "v1/other/1/zzz/1", "PX", "60000");

        var leases = await Task.WhenAll(await StartBatchedAcquiresAsync()).WithTestTimeout();

        leases.Select((lease, index) => (Granted: lease != null, index)).ShouldAllBe(result => result.Granted == (result.index != BatchedIndex));
        await ReleaseAsync(leases);
    }

    [Fact]
    public async Task Acquire_that_is_canceled_in_flight_is_released_without_affecting_its_batch()
    {
        using var cancellation = new CancellationTokenSource();
        var acquires = await StartBatchedAcquiresAsync(batchedCancellation: cancellation.Token, whileBatchIsInFlight: async () =>
        {
            await Eventually.BecomesTrueAsync(async () => (await Server.GetKeysAsync()).Contains(BatchedKey), "the call has run");
            await cancellation.CancelAsync();
        });

        await Should.ThrowAsync<OperationCanceledException>(() => acquires[BatchedIndex].WithTestTimeout());
        var leases = await Task.WhenAll(acquires.Where((_, index) => index != BatchedIndex)).WithTestTimeout();
        leases.ShouldAllBe(lease => lease != null);
        await Eventually.BecomesTrueAsync(async () => !(await Server.GetKeysAsync()).Contains(BatchedKey), "the canceled acquire was released");
        await Eventually.BecomesTrueAsync(() => _peer.Locks.SweepCount == 0, "no sweep is pending");
        foreach (var lease in leases)
            lease!.ThrowIfLost();
        await ReleaseAsync(leases);
    }

    [Fact]
    public async Task Batched_releases_succeed_when_the_queue_key_of_one_lock_has_the_wrong_type()
    {
        var leases = await Task.WhenAll(await StartBatchedAcquiresAsync()).WithTestTimeout();

        // A trailing "+" marks a lock that has waiters, which makes its release read the queue key.
        await Server.CliAsync("APPEND", BatchedKey, "+");
        await Server.CliAsync("SET", BatchedKey + ":queue", "foreign text");

        _peer.Network.HoldReplies();
        var releases = leases.Select(lease => lease!.ReleaseAsync().AsTask()).ToArray();
        _peer.Network.PassReplies();

        (await Task.WhenAll(releases).WithTestTimeout()).ShouldAllBe(wasHeld => wasHeld);
        (await Server.GetKeysAsync()).ShouldBe(["locks:token", BatchedKey + ":queue"]);
    }

    [Fact]
    public async Task Lock_that_is_lost_in_a_renewal_batch_does_not_affect_the_others()
    {
        await using var renewing = await Peer.OpenAsync(Server, "short", options => options.Ttl = TimeSpan.FromSeconds(3));
        var leases = new List<ILockLease>();
        for (var index = 0; index < LockCount; index++)
            leases.Add(await renewing.Locks.Mutex($"n{index}").AcquireAsync(TimeSpan.Zero).WithTestTimeout());

        await Server.CliAsync("DEL", "short:{n20}");
        await leases[20].UntilLostAsync(TimeSpan.FromSeconds(30));

        await Eventually.BecomesTrueAsync(
            () => renewing.Measured.Sum("redislocking.renewals", "redislocking.lock.kind=mutex redislocking.result=renewed") >= 2 * LockCount,
            "all leases were renewed");
        leases.Where((_, index) => index != 20).ShouldAllBe(lease => !lease.Lost.IsCancellationRequested);
        await ReleaseAsync(leases);
    }

    /// <summary>
    /// Starts acquiring n0, n1, and so on while replies are held back. The first few calls are sent immediately, and the others are batched when the
    /// first reply arrives. The reply to that batch is held back until <paramref name="whileBatchIsInFlight"/> completes. Only the acquire at
    /// <see cref="BatchedIndex"/> uses <paramref name="batchedCancellation"/>.
    /// </summary>
    private async Task<Task<ILockLease?>[]> StartBatchedAcquiresAsync(Func<Task>? whileBatchIsInFlight = null, CancellationToken batchedCancellation = default)
    {
        _peer.Network.HoldReplies();
        var acquires = Enumerable.Range(0, LockCount)
            .Select(index =>
            {
                var cancellationToken = index == BatchedIndex ? batchedCancellation : CancellationToken.None;
                return _peer.Locks.Mutex($"n{index}").TryAcquireAsync(cancellationToken).AsTask();
            })
            .ToArray();

        await Eventually.BecomesTrueAsync(async () => (await Server.GetKeysAsync()).Contains("locks:{n0}"), "the first call has run");
        _peer.Network.HoldRequests();
        _peer.Network.PassReplies();
        await Eventually.BecomesTrueAsync(() => GetMaxBatchSize("acquire") == 64, "64 locks are sent in one call");
        _peer.Network.HoldReplies();
        _peer.Network.PassRequests();
        if (whileBatchIsInFlight is not null)
            await whileBatchIsInFlight();
        _peer.Network.PassReplies();
        return acquires;
    }

    private static Task ReleaseAsync(IEnumerable<ILockLease?> leases) =>
        Task.WhenAll(leases.OfType<ILockLease>().Select(lease => lease.DisposeAsync().AsTask())).WithTestTimeout();

    private double GetMaxBatchSize(string operation) => _peer.Measured.Max("redislocking.call.locks", $"redislocking.operation={operation}");
}
