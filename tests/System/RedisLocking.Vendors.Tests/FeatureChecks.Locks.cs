using RedisLocking.TestSupport;

namespace RedisLocking.Vendors.Tests;

public abstract partial class FeatureChecks
{
    [Fact]
    public async Task Mutex_is_exclusive_and_has_increasing_tokens()
    {
        var locks = OpenLocks();
        var others = OpenLocks();

        // Concurrent calls share a script call if the server allows it.
        await Task.WhenAll(Enumerable.Range(0, 20).Select(async number =>
        {
            var first = await locks.Mutex($"order:{number}").AcquireAsync(TimeSpan.Zero);
            (await others.Mutex(first.Name).TryAcquireAsync()).ShouldBeNull();
            (await first.ReleaseAsync()).ShouldBeTrue();

            await using var second = await others.Mutex(first.Name).AcquireAsync(TimeSpan.Zero);
            second.FencingToken.ShouldBeGreaterThan(first.FencingToken);
        }));
    }

    [Fact]
    public async Task Release_hands_the_lock_to_a_waiter_of_another_provider()
    {
        var locks = OpenLocks();
        var others = OpenLocks();
        var first = await locks.Mutex("job").AcquireAsync(TimeSpan.Zero);
        var wait = await QueueAsync(locks, others.Mutex("job"));

        await first.ReleaseAsync();

        // The release passed the lock to the waiter, so the previous holder can't reacquire it.
        (await locks.Mutex("job").TryAcquireAsync()).ShouldBeNull();
        (await wait.WithTestTimeout()).FencingToken.ShouldBeGreaterThan(first.FencingToken);
    }

    [Fact]
    public async Task Leases_and_sessions_are_renewed()
    {
        var locks = OpenLocks(options => options.Ttl = TimeSpan.FromSeconds(6));
        var session = await locks.OpenSessionAsync();
        IDistributedLock[] targets = [locks.Mutex("a"), locks.Mutex("b"), locks.ReadLock("c"), locks.Semaphore("d", 2), session.Mutex("e")];
        var leases = await Task.WhenAll(targets.Select(target => target.AcquireAsync(TimeSpan.Zero).AsTask()));

        await Task.WhenAll(leases.Select(async lease =>
        {
            // The remaining time increases only when the lease is renewed.
            var minRemaining = TimeSpan.MaxValue;
            await Eventually.BecomesTrueAsync(
                async () =>
                {
                    await Task.Delay(250);
                    var lockInfo = (await locks.Administration.FindAsync(lease.Name)).ShouldNotBeNull();
                    var remaining = lockInfo.Holders[0].ExpiresIn.ShouldNotBeNull();
                    minRemaining = remaining < minRemaining ? remaining : minRemaining;
                    return remaining > minRemaining + TimeSpan.FromMilliseconds(500);
                },
                $"'{lease.Name}' was renewed");
            lease.ThrowIfLost();
        }));
    }

    [Fact]
    public async Task Readers_share_a_lock_and_a_writer_waits_for_them()
    {
        var locks = OpenLocks();
        var others = OpenLocks();
        var first = await locks.ReadLock("catalog").AcquireAsync(TimeSpan.Zero);
        var second = await others.ReadLock("catalog").AcquireAsync(TimeSpan.Zero);
        var wait = await QueueAsync(locks, others.WriteLock("catalog"));

        await first.ReleaseAsync();
        await second.ReleaseAsync();

        var writer = await wait.WithTestTimeout();
        writer.FencingToken.ShouldBeGreaterThan(second.FencingToken);
        (await locks.ReadLock("catalog").TryAcquireAsync()).ShouldBeNull();
        var reader = await writer.DowngradeAsync();
        var upgraded = await reader.UpgradeAsync(LongDeadline);
        (await upgraded.ReleaseAsync()).ShouldBeTrue();
    }

    [Fact]
    public async Task Semaphore_admits_as_many_holders_as_permits()
    {
        var locks = OpenLocks();
        var others = OpenLocks();
        var first = await locks.Semaphore("pool", 2).AcquireAsync(TimeSpan.Zero);
        var second = await others.Semaphore("pool", 2).AcquireAsync(TimeSpan.Zero);
        var wait = await QueueAsync(locks, others.Semaphore("pool", 2));

        await first.ReleaseAsync();

        (await wait.WithTestTimeout()).FencingToken.ShouldBeGreaterThan(second.FencingToken);
    }

    [Fact]
    public async Task AllOf_acquires_all_locks_or_none()
    {
        var locks = OpenLocks();
        var others = OpenLocks();
        var multiLease = await locks.AllOf("a", "b", "c").AcquireAsync(TimeSpan.Zero);

        // Lock "0" is free and "c" is held. The last acquisition shows that this failed attempt didn't keep "0".
        (await others.AllOf("0", "c").TryAcquireAsync()).ShouldBeNull();
        (await multiLease.ReleaseAsync()).ShouldBeTrue();

        (await locks.AllOf("0", "a", "b", "c").AcquireAsync(LongDeadline)).Parts.Count.ShouldBe(4);
    }

    [Fact]
    public async Task Detached_lease_can_be_renewed_and_released_by_another_provider()
    {
        var locks = OpenLocks();
        var others = OpenLocks();
        var acquiredDetached = await locks.Mutex("a").TryAcquireDetachedAsync(TimeSpan.Zero);
        var detachedLater = await (await locks.WriteLock("b").AcquireAsync(TimeSpan.Zero)).DetachAsync();

        foreach (var lease in (IDetachedLease[])[others.Attach(acquiredDetached.ShouldNotBeNull()), others.Attach(detachedLater)])
        {
            (await lease.RenewAsync()).ShouldBeTrue();
            (await lease.CheckAsync()).ShouldNotBeNull();
            (await lease.ReleaseAsync()).ShouldBeTrue();
            (await lease.CheckAsync()).ShouldBeNull();
        }
    }

    [Fact]
    public async Task Observer_receives_the_leader_changes_of_an_election()
    {
        var locks = OpenLocks();
        var others = OpenLocks();
        var leadership = await locks.Election("billing").CampaignAsync("first").WithTestTimeout();
        await using var changes = others.Election("billing").ObserveAsync().GetAsyncEnumerator();
        (await NextAsync(changes)).Leader.ShouldNotBeNull().Value.ShouldBe("first");

        await leadership.ProclaimAsync("changed");
        (await NextAsync(changes)).Leader.ShouldNotBeNull().Value.ShouldBe("changed");

        (await others.Election("billing").TryCampaignAsync("second", TimeSpan.Zero)).ShouldBeNull();
        await leadership.ResignAsync();
        (await NextAsync(changes)).Leader.ShouldBeNull();
    }

    [Fact]
    public async Task Guarded_transaction_runs_only_while_the_lock_is_held()
    {
        var locks = OpenLocks();
        var database = (await OpenClientAsync()).GetDatabase();
        var lease = await locks.Mutex("order:42").AcquireAsync(TimeSpan.Zero);
        var earlyTransaction = database.CreateTransaction();
        var lateTransaction = database.CreateTransaction();
        var key = $"{_prefix}-data:{{order:42}}";

        // A queued command completes only when its transaction executes, so it can't be awaited here.
        _ = earlyTransaction.StringSetAsync(key, "held");
        _ = lateTransaction.StringSetAsync(key, "late");

        await lease.GuardAsync(earlyTransaction);
        (await earlyTransaction.ExecuteAsync()).ShouldBeTrue();
        await lease.GuardAsync(lateTransaction);
        await locks.Administration.ForceReleaseAsync("order:42");
        (await lateTransaction.ExecuteAsync()).ShouldBeFalse();

        ((string?)await database.StringGetAsync(key)).ShouldBe("held");
    }

    private static async Task<T> NextAsync<T>(IAsyncEnumerator<T> items)
    {
        (await items.MoveNextAsync().WithTestTimeout()).ShouldBeTrue();
        return items.Current;
    }
}
