using Microsoft.Extensions.Logging;
using RedisLocking.Administration;
using RedisLocking.Elections;
using RedisLocking.Leases;
using RedisLocking.MultiLocks;
using RedisLocking.Mutexes;
using RedisLocking.Permits;
using RedisLocking.Scripting;
using RedisLocking.TestSupport;

namespace RedisLocking.Tests.Leases;

/// <summary>
/// Verifies that with <see cref="RedisLockOptions.ReleaseInBackground"/>, disposal doesn't wait for Redis, and the process sees no other difference.
/// </summary>
[Tier.System]
public sealed class BackgroundReleaseTests : DedicatedRedisTestBase
{
    private const string Name = "order:42";
    private const string Key = "locks:{order:42}";

    private static readonly ServerScript[] OvertakingScripts =
    [
        MutexScripts.Default.Acquire, PermitScripts.Default.Acquire, PermitScripts.Default.Poll,
        ElectionScripts.For(holdOff: null).Acquire, ElectionScripts.ReadLeader, MultiLockScripts.Acquire,
        AdministrationScripts.Inspect,
    ];

    private readonly ManualTime _time = new();
    private readonly Measurements _measured = new();
    private readonly RecordedLog _log = new(LogLevel.Warning);
    private TcpProxy _network = null!;
    private RedisLockProvider _locks = null!;
    private ILockSession? _session;

    public static TheoryData<string> Kinds => ["mutex", "reader", "writer", "semaphore", "leader", "of a session", "all of"];

    public override async ValueTask InitializeAsync()
    {
        await base.InitializeAsync();
        _network = DisposeAfterTest(TcpProxy.Start(Server.Port, new SimulatedNativeDelete(command: null)));
        _locks = Open(inBackground: true);
        await _locks.UntilProbesCompleteAsync();
    }

    public override async ValueTask DisposeAsync()
    {
        _network.PassRequests();
        _network.PassReplies();
        _locks.Dispose();
        await base.DisposeAsync();
        _measured.Dispose();
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task Disposal_does_not_wait_and_ReleaseAsync_still_returns_the_result(string kind)
    {
        var lease = (await TryAcquireAsync(kind))!;
        _network.HoldRequests();

        lease.DisposeAsync().AsTask().IsCompletedSuccessfully.ShouldBeTrue();

        var release = lease.ReleaseAsync().AsTask();
        release.IsCompleted.ShouldBeFalse();
        _network.PassRequests();
        (await release.WithTestTimeout()).ShouldBeTrue();
        (await Server.GetKeysAsync()).ShouldNotContain(Key);
    }

    [Theory]
    [InlineData(false, null, false)]
    [InlineData(false, true, true)]
    [InlineData(true, false, false)]
    public async Task ReleaseInBackground_is_off_by_default_and_the_lock_option_overrides_the_provider_option(
        bool providerOption, bool? lockOption, bool expected)
    {
        await using var locks = providerOption
            ? Open(inBackground: true)
            : Providers.Open(_network.Endpoint, options => options.OperationDeadline = TestTimeouts.ServerCall, _time);
        await locks.UntilProbesCompleteAsync();
        var lease = await locks.Mutex(Name, new LeaseOptions { ReleaseInBackground = lockOption }).AcquireAsync(TimeSpan.Zero);
        _network.HoldRequests();

        lease.DisposeAsync().AsTask().IsCompleted.ShouldBe(expected);

        _network.PassRequests();
    }

    [Theory]
    [InlineData("mutex")]
    [InlineData("semaphore")]
    [InlineData("writer")]
    public async Task Next_acquire_of_the_same_lock_is_sent_before_the_reply_to_the_release_arrives(string kind)
    {
        // Load the scripts first, so that each step is a single call.
        await (await TryAcquireAsync(kind))!.ReleaseAsync();
        var lease = (await TryAcquireAsync(kind))!;
        var before = _network.ScriptCalls;
        _network.HoldReplies();

        await lease.DisposeAsync();
        var next = TryAcquireAsync(kind);

        await Eventually.BecomesTrueAsync(() => _network.ScriptCalls >= before + 2, "both calls are sent");
        _network.PassReplies();
        (await next.WithTestTimeout()).ShouldNotBeNull().FencingToken.ShouldBeGreaterThan(lease.FencingToken);
    }

    [Theory]
    [InlineData("mutex", "mutex")]
    [InlineData("semaphore", "semaphore")]
    [InlineData("reader", "writer")]
    [InlineData("writer", "reader")]
    [InlineData("leader", "leader")]
    [InlineData("mutex", "semaphore")]
    [InlineData("semaphore", "mutex")]
    [InlineData("of a session", "mutex")]
    [InlineData("mutex", "all of")]
    [InlineData("all of", "mutex")]
    [InlineData("mutex", "detached")]
    public async Task TryAcquireAsync_that_overtakes_a_background_release_succeeds(string first, string second)
    {
        var lease = (await TryAcquireAsync(first))!;

        var next = await OvertakeAsync(lease, () => TryAcquireAsync(second));

        next.ShouldNotBeNull();
    }

    [Fact]
    public async Task AcquireAsync_that_overtakes_a_background_release_succeeds()
    {
        var lease = (await TryAcquireAsync("mutex"))!;

        var next = await OvertakeAsync(lease, () => _locks.Mutex(Name).AcquireAsync(TimeSpan.Zero).AsTask());

        next.FencingToken.ShouldBeGreaterThan(lease.FencingToken);
        _measured.Tags("redislocking.acquisitions").ShouldBe(["redislocking.lock.kind=mutex redislocking.result=granted"]);
    }

    [Fact]
    public async Task Caller_never_holds_its_next_permit_together_with_the_disposed_one()
    {
        var semaphore = _locks.Semaphore(Name, 2);

        var next = await OvertakeAsync(await semaphore.AcquireAsync(TimeSpan.Zero), async () =>
        {
            var lease = await semaphore.AcquireAsync(TimeSpan.Zero);
            _measured.Count("redislocking.releases", "redislocking.lock.kind=semaphore redislocking.result=released").ShouldBe(1);
            return lease;
        });

        next.ThrowIfLost();
    }

    [Fact]
    public async Task Workers_that_never_exceed_the_capacity_of_a_lock_never_get_a_conflict()
    {
        const int Workers = 8;

        await Task.WhenAll(Enumerable.Range(0, Workers).Select(worker => Task.Run(async () =>
        {
            for (var round = 0; round < 60; round++)
            {
                // Calls that must be resent can be reordered.
                if (worker == 0 && round % 10 == 0)
                    await Server.CliAsync("SCRIPT", "FLUSH");

                // Every fourth worker has a dedicated mutex. The others share a semaphore with one permit for each of them.
                var requested = worker % 4 == 3 ? _locks.Mutex($"own:{worker}") : _locks.Semaphore(Name, Workers * 3 / 4);
                var lease = await requested.AcquireAsync(TimeSpan.Zero);
                await lease.DisposeAsync();
            }
        }))).WithTestTimeout();

        await _locks.DisposeAsync();
        (await Server.GetKeysAsync()).ShouldBe(["locks:token"]);
    }

    [Fact]
    public async Task Disposed_reader_does_not_block_an_upgrade()
    {
        var staying = (await TryAcquireAsync("reader"))!;
        var leaving = (await TryAcquireAsync("reader"))!;

        (await OvertakeAsync(leaving, () => staying.TryUpgradeAsync(TimeSpan.Zero).AsTask())).ShouldNotBeNull();
    }

    [Fact]
    public async Task Queries_from_the_same_process_do_not_find_a_disposed_holder_or_leader()
    {
        var holder = (await TryAcquireAsync("mutex"))!;
        (await OvertakeAsync(holder, () => _locks.Administration.FindAsync(Name).AsTask())).ShouldBeNull();

        var queriedLeader = (await TryAcquireAsync("leader"))!;
        (await OvertakeAsync(queriedLeader, () => _locks.Election(Name).GetLeaderAsync().AsTask())).ShouldBeNull();

        await using var changes = _locks.Election(Name).ObserveAsync().GetAsyncEnumerator();
        var observedLeader = (await TryAcquireAsync("leader"))!;
        (await OvertakeAsync(observedLeader, () => changes.MoveNextAsync().AsTask())).ShouldBeTrue();
        changes.Current.Leader.ShouldBeNull();
    }

    [Fact]
    public async Task Waiter_in_another_process_keeps_its_turn_after_a_background_release()
    {
        await using var other = await Waiting.Peer.OpenAsync(Server);
        var lease = (await TryAcquireAsync("mutex"))!;
        var waiting = SeparateAsyncFlow.RunAsync(() => other.Locks.Mutex(Name).AcquireAsync(TimeSpan.FromMinutes(1)).AsTask());
        await other.UntilJoinedAsync();

        await lease.DisposeAsync();

        await Should.ThrowAsync<LockConflictException>(() => _locks.Mutex(Name).AcquireAsync(TimeSpan.Zero).WithTestTimeout());
        await (await waiting.WithTestTimeout()).DisposeAsync();
    }

    [Fact]
    public async Task Loss_that_only_the_release_reply_reveals_is_logged_and_counted()
    {
        await _locks.Mutex(Name).RunAsync((_, _) => Server.CliAsync("DEL", Key));

        await Eventually.BecomesTrueAsync(() => _log.Count("was lost before its release") == 1, "the loss is logged");
        CountReleases("not_ours").ShouldBe(1);
    }

    [Fact]
    public async Task RunAsync_does_not_wait_for_the_release_reply_and_still_throws_for_a_known_loss()
    {
        await _locks.AllOf("a", "b").RunAsync((_, _) => Task.Run(_network.HoldRequests, CancellationToken.None)).WithTestTimeout();
        CountReleases("released").ShouldBe(0);
        _network.PassRequests();

        await Should.ThrowAsync<LockLostException>(() => _locks.Mutex(Name).RunAsync(async (lease, _) =>
        {
            await _locks.Administration.ForceReleaseAsync(Name, CancellationToken.None);
            await lease.Lost.WaitForCancellationAsync();
        }));
    }

    [Fact]
    public async Task A_failed_release_is_logged_counted_and_swept()
    {
        var lease = await _locks.Mutex(Name, new LeaseOptions { Ttl = TimeSpan.FromHours(1) }).AcquireAsync(TimeSpan.Zero);
        await _network.RefuseConnectionsAsync();
        _network.DetainNextRequestContaining(lease.LeaseId);

        await lease.DisposeAsync();

        await _time.AdvanceQuicklyUntilAsync(Eventually.BecomesTrueAsync(() => _log.Count("could not be released") == 1, "the failure is logged"));
        _network.AcceptConnections();
        await _time.AdvanceSlowlyUntilAsync(Eventually.BecomesTrueAsync(async () => !(await Server.GetKeysAsync()).Contains(Key), "the lock is swept"));
        CountReleases("unavailable").ShouldBe(1);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Closing_the_provider_waits_for_pending_releases(bool isSynchronous)
    {
        var lease = (await TryAcquireAsync("mutex"))!;
        await Server.CliAsync("SCRIPT", "FLUSH"); // The release needs a second call.
        _network.HoldRequests();
        await lease.DisposeAsync();

        var closing = isSynchronous ? Task.Run(_locks.Dispose) : _locks.DisposeAsync().AsTask();

        // Allow time for the provider to close if it didn't wait for the release.
        await Task.Delay(50);
        _network.PassRequests();

        await closing.WithTestTimeout();
        (await Server.GetKeysAsync()).ShouldNotContain(Key);
    }

    [Fact]
    public async Task Disposal_waits_when_the_limit_of_pending_releases_is_reached()
    {
        var leases = await Task.WhenAll(Enumerable.Range(0, BackgroundReleases.MaxPending + 1).Select(number => TryAcquireAsync("mutex", $"order:{number}")));
        _network.HoldRequests();

        var disposals = leases.Select(lease => lease!.DisposeAsync().AsTask()).ToList();

        disposals.FindIndex(disposal => !disposal.IsCompleted).ShouldBe(BackgroundReleases.MaxPending);
        _network.PassRequests();
        await disposals[^1].WithTestTimeout();
    }

    [Fact]
    public async Task A_lease_that_a_handle_or_a_transaction_depends_on_waits_for_its_release()
    {
        var attached = (await TryAcquireAsync("detached"))!;
        var pinned = (RedisLease)(await TryAcquireAsync("mutex", "other"))!;
        await pinned.PinAsync();
        _network.HoldRequests();

        attached.DisposeAsync().AsTask().IsCompleted.ShouldBeFalse();
        pinned.DisposeAsync().AsTask().IsCompleted.ShouldBeFalse();
    }

    /// <summary>
    /// Disposes the lease and makes a call that Redis executes before the release, because the release script is missing from its cache.
    /// </summary>
    private async Task<T> OvertakeAsync<T>(ILockLease lease, Func<Task<T>> call)
    {
        await Server.CliAsync("SCRIPT", "FLUSH");
        foreach (var script in OvertakingScripts)
            await Server.CliAsync("SCRIPT", "LOAD", script.Text);
        _network.HoldRequests();
        await lease.DisposeAsync();
        var pendingCall = call();
        await Task.Delay(20);
        _network.PassRequests();
        return await pendingCall.WithTestTimeout();
    }

    private async Task<ILockLease?> TryAcquireAsync(string kind, string name = Name) => kind switch
    {
        "mutex" => await _locks.Mutex(name).TryAcquireAsync(),
        "reader" => await _locks.ReadLock(name).TryAcquireAsync(),
        "writer" => await _locks.WriteLock(name).TryAcquireAsync(),
        "semaphore" => await _locks.Semaphore(name, 1).TryAcquireAsync(),
        "leader" => await _locks.Election(name).TryCampaignAsync("here", TimeSpan.Zero),
        "of a session" => await TryAcquireInSessionAsync(name),
        "all of" => await _locks.AllOf(name, "second").TryAcquireAsync(),
        _ => await TryAcquireDetachedAsync(name),
    };

    private async Task<ILockLease?> TryAcquireInSessionAsync(string name)
    {
        _session ??= await _locks.OpenSessionAsync();
        return await _session.Mutex(name).TryAcquireAsync();
    }

    private async Task<ILockLease?> TryAcquireDetachedAsync(string name)
    {
        var handle = await _locks.Mutex(name).TryAcquireDetachedAsync(TimeSpan.Zero);
        if (handle is null)
            return null;
        return await _locks.Attach(handle).HoldAsync();
    }

    private double CountReleases(string result) => _measured.Sum("redislocking.releases", $"redislocking.lock.kind=mutex redislocking.result={result}");

    private RedisLockProvider Open(bool inBackground) => new(
        new RedisLockOptions { ConnectionString = _network.Endpoint, OperationDeadline = TestTimeouts.ServerCall, ReleaseInBackground = inBackground },
        _time,
        _log,
        _measured);
}
