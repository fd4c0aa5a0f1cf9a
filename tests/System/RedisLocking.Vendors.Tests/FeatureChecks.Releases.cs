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

        // COMMAND INFO returns an empty item for a command that the server doesn't have.
        var commandInfo = await FirstPrimary.CliAsync("COMMAND", "INFO", "DELEX", "DELIFEQ");
        var hasNativeCommand = commandInfo.Items.Any(description => description.Items.Count > 0);
        var nativeDeletesBefore = await CountNativeDeletesAsync();
        var releaseCount = 0;

        // Retry until enough releases are native, because a lease that a stall prolongs is released by the script.
        await Eventually.BecomesTrueAsync(
            async () =>
            {
                var lease = await locks.Mutex($"order:{releaseCount}").AcquireAsync(TimeSpan.Zero);
                releaseCount++;
                (await lease.ReleaseAsync()).ShouldBeTrue();
                (await others.Administration.FindAsync(lease.Name)).ShouldBeNull();
                if (!hasNativeCommand)
                    return releaseCount >= Releases;

                var nativeDeletes = await CountNativeDeletesAsync() - nativeDeletesBefore;
                return nativeDeletes >= Releases;
            },
            "ten locks were released with the native command, if the server has one");
    }

    [Fact]
    public async Task Background_release_does_not_block_the_next_acquisition_by_the_same_provider()
    {
        var locks = OpenLocks(options => options.ReleaseInBackground = true);
        IDistributedLock[] targets = [locks.Mutex("a"), locks.Semaphore("a", 1), locks.ReadLock("a"), locks.WriteLock("a"), locks.AllOf("a", "b")];

        // No attempt waits, so each one would throw if the pending release of the previous lease made the lock busy.
        foreach (var target in targets.SelectMany(target => Enumerable.Repeat(target, 3)))
            await (await target.AcquireAsync(TimeSpan.Zero)).DisposeAsync();

        // Disposing the provider waits for its background releases, so another provider then finds the locks free.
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
