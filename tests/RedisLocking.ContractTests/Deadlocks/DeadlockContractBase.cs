using RedisLocking.ContractTests.Providers;
using RedisLocking.TestSupport;

namespace RedisLocking.ContractTests.Deadlocks;

/// <summary>Provides the helpers that the deadlock contracts share. Without <paramref name="options"/>, they test QuickVictim.</summary>
public abstract class DeadlockContractBase(ProviderFixture fixture, DeadlockOptions? options = null)
    : ProviderContract(fixture, options ?? new DeadlockOptions { SearchAfter = SearchAfter, QuickVictim = true })
{
    protected static readonly TimeSpan SearchAfter = TimeSpan.FromMilliseconds(50);

    /// <summary>Acquires the lock in a new async flow, which can then wait for other locks.</summary>
    protected static Task<HoldingFlow<ILockLease>> HoldAsync(IDistributedLock distributedLock) =>
        HoldingFlow.StartAsync(() => distributedLock.AcquireAsync(LongWait));

    /// <summary>
    /// Makes the flow wait for another lock and then release all its locks. Returns the exception if the wait failed with a deadlock, or null
    /// otherwise.
    /// </summary>
    protected static async Task<LockDeadlockException?> WaitAndReleaseAsync(HoldingFlow<ILockLease> flow, IDistributedLock wanted, TimeSpan? wait = null)
    {
        await using var held = flow;
        try
        {
            await using var lease = await flow.Start(() => wanted.AcquireAsync(wait ?? LongWait));
            return null;
        }
        catch (LockDeadlockException deadlock)
        {
            // A failed wait must not affect the lock that the flow already holds.
            flow.Lease.ThrowIfLost();
            return deadlock;
        }
    }

    /// <summary>Advances time until the task completes.</summary>
    protected async Task<T> AdvanceUntilAsync<T>(Task<T> task)
    {
        await AdvanceUntilAsync(() => Task.FromResult(task.IsCompleted), "the waits have completed");
        return await task;
    }

    protected Task AdvanceUntilAsync(Func<Task<bool>> condition, string description, TimeSpan? within = null) => Eventually.BecomesTrueAsync(
        async () =>
        {
            await Provider.PassAsync(SearchAfter);
            return await condition();
        },
        description,
        within);

    /// <summary>Advances time until all flows have completed, and returns the deadlock exceptions that they caught.</summary>
    protected async Task<LockDeadlockException[]> GetVictimsAsync(params Task<LockDeadlockException?>[] flows)
    {
        var results = await AdvanceUntilAsync(Task.WhenAll(flows));
        return [.. results.OfType<LockDeadlockException>()];
    }

    /// <summary>Runs the retry loop from the documentation for five transfers in each direction between two accounts, and waits for all of them.</summary>
    protected async Task TenOpposingTransfersShouldFinishAsync()
    {
        // Hold both accounts at first, so that the transfers start together.
        var initialHolder = await HoldAsync(Locks.AllOf("account:0", "account:1"));
        var transfers = Task.WhenAll(Enumerable.Range(0, 10).Select(index =>
        {
            var locks = index < 5 ? Locks : OtherLocks;
            var source = $"account:{index % 2}";
            var target = $"account:{1 - (index % 2)}";
            return Repository.Tests.Snippets.Deadlocks.TransferAsync(locks, source, target, () => Task.Delay(5), CancellationToken.None);
        }));
        await AdvanceDetectionIntervalsAsync();
        await initialHolder.DisposeAsync();

        await AdvanceUntilAsync(() => Task.FromResult(transfers.IsCompleted), "the transfers have completed");
        await transfers;
    }

    /// <summary>Advances time until the administration lists the specified number of waits, and returns them.</summary>
    protected async Task<IReadOnlyList<LockWait>> WaitUntilListedAsync(int count)
    {
        IReadOnlyList<LockWait> waits = [];
        await AdvanceUntilAsync(
            async () =>
            {
                waits = await OtherAdministration.ListWaitsAsync();
                return waits.Count == count;
            },
            $"{count} waits are listed");
        return waits;
    }

    /// <summary>Advances time by multiple detection intervals.</summary>
    protected Task AdvanceDetectionIntervalsAsync() => Provider.PassAsync(8 * SearchAfter);
}
