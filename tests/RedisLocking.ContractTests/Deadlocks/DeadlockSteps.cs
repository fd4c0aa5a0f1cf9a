using RedisLocking.ContractTests.Providers;
using RedisLocking.TestSupport;

namespace RedisLocking.ContractTests.Deadlocks;

/// <summary>Provides the helpers that the deadlock contracts share.</summary>
public abstract class DeadlockSteps(ProviderFixture fixture, DeadlockOptions? options = null)
    : ProviderContract(fixture, options ?? new DeadlockOptions { SearchAfter = SearchAfter })
{
    protected static readonly TimeSpan SearchAfter = TimeSpan.FromMilliseconds(50);

    protected static Task<HoldingFlow<ILockLease>> HoldAsync(IDistributedLock distributedLock) => HoldingFlow.StartAsync(() => distributedLock.AcquireAsync(LongWait));

    /// <summary>
    /// Makes the flow wait for another lock and then release all its locks. Returns the exception if the wait failed with a deadlock, or null
    /// otherwise.
    /// </summary>
    protected static async Task<LockDeadlockException?> FinishAsync(HoldingFlow<ILockLease> flow, IDistributedLock wanted, TimeSpan? wait = null)
    {
        await using var held = flow;
        try
        {
            await using var lease = await flow.Start(() => wanted.AcquireAsync(wait ?? LongWait));
            return null;
        }
        catch (LockDeadlockException deadlock)
        {
            flow.Lease.ThrowIfLost();
            return deadlock;
        }
    }

    /// <summary>Advances time until the task completes.</summary>
    protected async Task<T> PassUntilAsync<T>(Task<T> task)
    {
        await PassUntilAsync(() => Task.FromResult(task.IsCompleted), "the waits have completed");
        return await task;
    }

    protected Task PassUntilAsync(Func<Task<bool>> condition, string description, TimeSpan? within = null) => Eventually.BecomesTrueAsync(
        async () =>
        {
            await Provider.PassAsync(SearchAfter);
            return await condition();
        },
        description,
        within);

    protected async Task<LockDeadlockException[]> VictimsAsync(params Task<LockDeadlockException?>[] flows) =>
        [.. (await PassUntilAsync(Task.WhenAll(flows))).OfType<LockDeadlockException>()];

    protected async Task TenOpposingTransfersShouldFinishAsync()
    {
        // Hold both accounts at first, so that the transfers start together.
        var start = await HoldAsync(Locks.AllOf("account:0", "account:1"));
        var transfers = Task.WhenAll(Enumerable.Range(0, 10).Select(index => Repository.Tests.Snippets.Deadlocks.TransferAsync(
            index < 5 ? Locks : OtherLocks, $"account:{index % 2}", $"account:{1 - (index % 2)}", () => Task.Delay(5), CancellationToken.None)));
        await PassDetectionIntervalsAsync();
        await start.DisposeAsync();

        await PassUntilAsync(() => Task.FromResult(transfers.IsCompleted), "the transfers have completed");
        await transfers;
    }

    protected async Task<IReadOnlyList<LockWait>> ListedAsync(int count)
    {
        IReadOnlyList<LockWait> waits = [];
        await PassUntilAsync(async () => (waits = await OtherAdministration.ListWaitsAsync()).Count == count, $"{count} waits are listed");
        return waits;
    }

    protected Task PassDetectionIntervalsAsync() => Provider.PassAsync(8 * SearchAfter);
}
