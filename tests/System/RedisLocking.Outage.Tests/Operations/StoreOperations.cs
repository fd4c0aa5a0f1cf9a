using RedisLocking.Optimistic;
using RedisLocking.Outage.Tests.Oracle;
using static RedisLocking.Outage.Tests.Oracle.StepKind;

namespace RedisLocking.Outage.Tests.Operations;

/// <summary>Contains the operations that use the versioned store. Each has a different result if a change is applied twice.</summary>
internal static class StoreOperations
{
    public static TestedOperation[] All { get; } =
    [
        new("store transaction", CommitUnderLockAsync),
        new("store sequence", TakeNumbersAsync),
    ];

    private static async Task CommitUnderLockAsync(Trial trial)
    {
        await using var lease = await trial.StepAsync("acquire", Immediate, () => trial.Locks.Mutex("order").AcquireAsync(TimeSpan.Zero));
        var transaction = trial.Store.Txn().If(lease.IsHeld(), Compare.Absent("sale")).Then(Op.Put("sale", "sold"));
        await trial.StepAsync("commit", Immediate, async () => (await transaction.CommitAsync()).Succeeded);
        await trial.StepAsync("read", Immediate, () => trial.Store.GetValueAsync<string>("sale"));
    }

    private static async Task TakeNumbersAsync(Trial trial)
    {
        var sequence = trial.Store.Sequence("invoice");
        await trial.StepAsync("next", Immediate, () => sequence.NextAsync(10), numbers => $"{numbers.First}");
        await trial.StepAsync("peek", Immediate, () => sequence.PeekAsync());
    }
}
