using RedisLocking.TestSupport;

namespace RedisLocking.Vendors.Tests;

public abstract partial class FeatureChecks
{
    [Fact]
    public async Task Uncontended_mutex_is_released_with_the_native_command_if_available()
    {
        const int Releases = 10;
        var locks = OpenLocks();
        var others = OpenLocks();
        var commandInfo = await FirstPrimary.CliAsync("COMMAND", "INFO", "DELEX", "DELIFEQ");
        var hasCommand = commandInfo.Items.Any(description => description.Items.Count > 0);
        var before = await CountNativeDeletesAsync();
        var released = 0;

        // Retry until enough releases are native, because a lease that a stall prolongs is released by the script.
        await Eventually.BecomesTrueAsync(
            async () =>
            {
                var lease = await locks.Mutex($"order:{released}").AcquireAsync(TimeSpan.Zero);
                released++;
                (await lease.ReleaseAsync()).ShouldBeTrue();
                (await others.Administration.FindAsync(lease.Name)).ShouldBeNull();
                if (!hasCommand)
                    return released >= Releases;

                var nativeDeletes = await CountNativeDeletesAsync() - before;
                return nativeDeletes >= Releases;
            },
            "ten locks were released with the native command, if the server has one");
    }

    [Fact]
    public async Task Background_release_does_not_block_the_next_acquisition_by_the_same_provider()
    {
        var locks = OpenLocks(options => options.ReleaseInBackground = true);
        IDistributedLock[] targets = [locks.Mutex("a"), locks.Semaphore("a", 1), locks.ReadLock("a"), locks.WriteLock("a"), locks.AllOf("a", "b")];

        foreach (var target in targets.SelectMany(target => Enumerable.Repeat(target, 3)))
            await (await target.AcquireAsync(TimeSpan.Zero)).DisposeAsync();

        await locks.DisposeAsync();
        (await OpenLocks().AllOf("a", "b").TryAcquireAsync()).ShouldNotBeNull();
    }

    [Fact]
    public async Task Released_lock_remains_unavailable_for_its_MinHold()
    {
        var locks = OpenLocks();
        var others = OpenLocks();
        var options = new LeaseOptions { MinHold = LongDuration };

        foreach (var target in new[] { locks.Mutex("a", options), locks.Semaphore("b", 1, options) })
        {
            var detached = others.Attach((await target.TryAcquireDetachedAsync(TimeSpan.Zero))!);
            var waiting = await QueueAsync(locks, target);

            (await detached.ReleaseAsync()).ShouldBeTrue();

            var lockInfo = (await others.Administration.FindAsync(target.Name)).ShouldNotBeNull();
            lockInfo.Holders.ShouldHaveSingleItem().ExpiresIn.ShouldNotBeNull().ShouldBeGreaterThan(LongDuration / 2);

            // The minimum hold also applies to a lease that was acquired after a wait.
            await others.Administration.ForceReleaseAsync(target.Name);
            await (await waiting.WithTestTimeout()).DisposeAsync();
            (await target.TryAcquireAsync()).ShouldBeNull();
        }
    }

    private async Task<long> CountNativeDeletesAsync()
    {
        var replies = await Task.WhenAll(_vendor.Primaries.Select(primary => primary.CliAsync("INFO", "commandstats")));
        return replies.Sum(reply => CommandStatistics.CountNativeDeletes(reply.Text!));
    }
}
