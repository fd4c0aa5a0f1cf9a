using RedisLocking.Optimistic;

namespace Transfers.Accounts;

/// <summary>Moves money between accounts, either in one transaction or in multiple steps.</summary>
public sealed class Bank(IVersionedStore store)
{
    private static readonly StmOptions RetryOptions = new() { MaxAttempts = 1000 };

    public Task OpenAsync(string account, int balance) => store.PutAsync(GetKey(account), new Account { Balance = balance }, Expected.Absent).AsTask();

    /// <summary>Moves money in one transaction. Both accounts must be in the same hash slot, or on a standalone server.</summary>
    /// <returns>true if the balance was sufficient; otherwise, false.</returns>
    public Task<bool> MoveAsync(string from, string to, int amount) => store.RunAsync(
        async tx =>
        {
            var payer = await ReadAsync(tx, from);
            var payee = await ReadAsync(tx, to);
            if (payer.Balance < amount)
                return false;
            payer.Balance -= amount;
            payee.Balance += amount;
            tx.Put(GetKey(from), payer);
            tx.Put(GetKey(to), payee);
            return true;
        },
        RetryOptions);

    /// <summary>
    /// Moves money in steps that each change one account, which works across hash slots. The debit is stored together with a record of the
    /// transfer. Any process that finds the record credits the payee and then removes the record, so the transfer survives a crash.
    /// </summary>
    /// <returns>true if the balance was sufficient; otherwise, false.</returns>
    public async Task<bool> SendAsync(string from, string to, int amount)
    {
        while (true)
        {
            await FinishAsync(from);
            var result = await DebitAsync(from, to, amount);
            switch (result)
            {
                case DebitResult.InsufficientFunds:
                    return false;
                case DebitResult.Debited:
                    await FinishAsync(from);
                    return true;
            }
        }
    }

    /// <summary>Completes the account's pending transfer, if any. Multiple processes can call this method concurrently.</summary>
    public async Task FinishAsync(string from)
    {
        var entry = await store.GetAsync<Account>(GetKey(from));
        if (entry?.Value.Outgoing is not { } transfer)
            return;

        await store.RunAsync(
            async tx =>
            {
                var payee = await ReadAsync(tx, transfer.To);
                if (payee.HasReceived(from, transfer.Number))
                    return;
                payee.Balance += transfer.Amount;
                payee.Received[from] = transfer.Number;
                tx.Put(GetKey(transfer.To), payee);
            },
            RetryOptions);
        await store.RunAsync(
            async tx =>
            {
                var payer = await ReadAsync(tx, from);
                if (payer.Outgoing?.Number != transfer.Number)
                    return;
                payer.Outgoing = null;
                tx.Put(GetKey(from), payer);
            },
            RetryOptions);
    }

    /// <summary>Reads a consistent snapshot of the accounts. In Redis Cluster, a snapshot can't span multiple hash slots.</summary>
    public async Task<Ledger> ReadAsync(IReadOnlyList<string> accounts)
    {
        var entries = await store.GetAllAsync<Account>(accounts.Select(GetKey));
        return new Ledger(accounts.Zip(entries).ToDictionary(pair => pair.First, pair => pair.Second!.Value));
    }

    private Task<DebitResult> DebitAsync(string from, string to, int amount) => store.RunAsync(
        async tx =>
        {
            var payer = await ReadAsync(tx, from);
            if (payer.Outgoing is not null)
                return DebitResult.TransferPending;
            if (payer.Balance < amount)
                return DebitResult.InsufficientFunds;
            payer.Balance -= amount;
            payer.Sent++;
            payer.Outgoing = new Transfer(payer.Sent, to, amount);
            tx.Put(GetKey(from), payer);
            return DebitResult.Debited;
        },
        RetryOptions);

    private static async Task<Account> ReadAsync(StmTransaction tx, string account) =>
        await tx.GetAsync<Account>(GetKey(account)) ?? throw new ArgumentException($"There is no account '{account}'.", nameof(account));

    private static string GetKey(string account) => $"account:{account}";

    private enum DebitResult
    {
        Debited,
        InsufficientFunds,
        TransferPending,
    }
}
