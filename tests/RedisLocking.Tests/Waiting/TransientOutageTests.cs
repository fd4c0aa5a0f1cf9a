using RedisLocking.Tests.DetachedLeases;
using RedisLocking.Tests.Quorum;
using RedisLocking.TestSupport;

namespace RedisLocking.Tests.Waiting;

/// <summary>Tests callers that wait while Redis is unavailable for longer than the operation deadline.</summary>
[Tier.System]
public sealed class TransientOutageTests : LostReplyTestBase
{
    private const string Key = "locks:{job}";

    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(1);

    [Theory]
    [InlineData("mutex", "stall")]
    [InlineData("mutex", "restart")]
    [InlineData("permit", "stall")]
    [InlineData("permit", "restart")]
    [InlineData("multi-lock", "stall")]
    [InlineData("detached", "stall")]
    [InlineData("leader", "restart")]
    public async Task A_wait_for_a_free_lock_outlasts_an_outage(string kind, string outage)
    {
        await using var locks = await OpenAsync();
        if (outage == "stall")
            Server.Pause();
        else
            await Server.KillAsync();

        var waiting = AcquireAndReleaseAsync(locks, kind);
        await OutlastDeadlineAsync(locks);
        waiting.IsCompleted.ShouldBeFalse();
        if (outage == "stall")
            Server.Resume();
        else
            await Server.RestartAsync();

        await waiting.WithTestTimeout();
        await Eventually.BecomesTrueAsync(async () => await Server.GetKeysAsync() is ["locks:token"], "no lock is left");
    }

    [Theory]
    [InlineData("mutex")]
    [InlineData("permit")]
    public async Task Waiter_keeps_its_queue_position_through_a_stall(string kind)
    {
        await using var locks = await OpenAsync();
        var holder = await Peer.Locks.CreateLock(kind, "job").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var waiting = locks.CreateLock(kind, "job").AcquireAsync(Ttl).AsTask();
        var queueEntries = await Server.UntilQueuedAsync(Key);

        Server.Pause();
        await OutlastDeadlineAsync(locks);
        await Should.ThrowAsync<LockUnavailableException>(() => locks.CreateLock(kind, "job").TryAcquireAsync().WithTestTimeout());
        Server.Resume();

        await Server.UntilScriptRunAsync();
        (await Server.GetQueueEntriesAsync(Key)).ShouldBe(queueEntries);
        await holder.DisposeAsync();
        await using var lease = await waiting.WithTestTimeout();
    }

    [Fact]
    public async Task Wait_that_expires_during_an_outage_throws_instead_of_reporting_a_conflict()
    {
        await using var locks = await OpenAsync();

        // Simulate a holder in another process.
        await Server.CliAsync("SET", Key, "v1/other/1/zzz/1");
        var longWaiter = locks.Mutex("job").TryAcquireAsync(Ttl).AsTask();
        await Server.UntilQueuedAsync(Key);
        await Server.KillAsync();

        await Should.ThrowAsync<LockUnavailableException>(() => locks.Mutex("job").TryAcquireAsync(Deadline * 3).WithTestTimeout());

        longWaiter.IsCompleted.ShouldBeFalse();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Infinite_wait_fails_when_the_outage_exceeds_MaxOutage(bool isKilled)
    {
        await using var locks = await OpenAsync(maxOutage: Deadline * 4);

        // Simulate a holder in another process.
        await Server.CliAsync("SET", Key, "v1/other/1/zzz/1");
        var waiting = locks.Mutex("job").TryAcquireAsync(Timeout.InfiniteTimeSpan).AsTask();
        await Server.UntilQueuedAsync(Key);

        if (isKilled)
            await Server.KillAsync();
        else
            Server.Pause();

        await Should.ThrowAsync<LockUnavailableException>(() => waiting.WithTestTimeout());
        if (!isKilled)
            Server.Resume();
    }

    [Fact]
    public async Task First_call_does_not_wait_for_a_Redis_server_that_is_not_running()
    {
        await Server.KillAsync();
        await using var locks = Providers.Open(Server, TolerateOutages);

        await Should.ThrowAsync<LockUnavailableException>(() => locks.Mutex("job").AcquireAsync(Ttl).WithTestTimeout());
        await Should.ThrowAsync<LockUnavailableException>(() => locks.AllOf("a", "b").AcquireAsync(Ttl).WithTestTimeout());
    }

    [Fact]
    public async Task A_wait_outlasts_the_stall_of_a_majority()
    {
        await using var five = await FiveServers.StartAsync();
        var locks = five.Open(options =>
        {
            TolerateOutages(options);
            options.Ttl = TimeSpan.FromSeconds(10);
        });
        await locks.WarmUpAsync();
        foreach (var server in five.Servers[..3])
            server.Pause();

        var waiting = AcquireAndReleaseAsync(locks, "mutex");
        await Should.ThrowAsync<LockUnavailableException>(() => locks.Mutex("job").TryAcquireAsync(Deadline * 3).WithTestTimeout());
        foreach (var server in five.Servers[..3])
            server.Resume();

        await waiting.WithTestTimeout();
    }

    private static void TolerateOutages(RedisLockOptions options)
    {
        options.Ttl = Ttl;
        options.OperationDeadline = Deadline;
        options.MaxOutage = Ttl;
    }

    private static async Task AcquireAndReleaseAsync(ILockProvider locks, string kind)
    {
        await using var lease = kind switch
        {
            "multi-lock" => await locks.AllOf("a", "b").AcquireAsync(Ttl),
            "detached" => await AcquireDetachedAndHoldAsync(locks),
            "leader" => await locks.Election("job").CampaignAsync("me"),
            _ => await locks.CreateLock(kind, "job").AcquireAsync(Ttl),
        };
        lease.ThrowIfLost();
    }

    private static async Task<ILockLease> AcquireDetachedAndHoldAsync(ILockProvider locks)
    {
        var handle = await locks.Mutex("job").TryAcquireDetachedAsync(Ttl);
        return await locks.Attach(handle!).HoldAsync();
    }

    // Calls without a wait fail at their deadline. After three such calls, a call of each waiter has also failed.
    private static async Task OutlastDeadlineAsync(RedisLockProvider locks)
    {
        for (var call = 0; call < 3; call++)
            await Should.ThrowAsync<LockUnavailableException>(() => locks.Mutex("other").TryAcquireAsync().WithTestTimeout());
    }

    private async Task<RedisLockProvider> OpenAsync(TimeSpan? maxOutage = null)
    {
        var locks = Providers.Open(Server, options =>
        {
            TolerateOutages(options);
            options.MaxOutage = maxOutage ?? Ttl;
        });
        await locks.WarmUpAsync();
        return locks;
    }
}
