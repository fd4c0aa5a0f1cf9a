using RedisLocking.Optimistic;
using Transfers.Accounts;
using Transfers.Orders;

namespace Transfers.Processes;

/// <summary>Performs random transfers until the duration elapses or the process is killed.</summary>
internal sealed class TransferWork(IVersionedStore store, string name)
{
    public static IReadOnlyList<string> AccountNames { get; } = [.. Enumerable.Range(0, 100).Select(number => $"{number:00}")];

    public const int InitialBalance = 1000;

    private const int MaxAmount = 49;
    private const int RoundsPerAuditLine = 100;

    public async Task RunAsync(TimeSpan duration, TimeProvider time)
    {
        var bank = new Bank(store);
        var orders = new OrderStore(store);
        var startedAt = time.GetTimestamp();
        for (var round = 1; time.GetElapsedTime(startedAt) < duration; round++)
        {
            var from = Random.Shared.Next(AccountNames.Count);
            var to = Random.Shared.Next(AccountNames.Count - 1);
            var payer = AccountNames[from];
            // Skip the payer's index, so that the two accounts differ.
            var payee = AccountNames[to < from ? to : to + 1];
            var amount = Random.Shared.Next(1, MaxAmount + 1);
            try
            {
                if (round % 2 == 0)
                    await bank.MoveAsync(payer, payee, amount);
                else
                    await bank.SendAsync(payer, payee, amount);

                if (round % RoundsPerAuditLine == 0)
                    await orders.AddLineAsync("audit", $"{name}: {round}");
            }
            catch (Exception exception) when (exception is StoreUnavailableException or StmConflictException)
            {
                // The transfer might be pending. The next process that finds it completes it.
            }
        }
    }
}
