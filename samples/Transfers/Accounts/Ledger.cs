namespace Transfers.Accounts;

/// <summary>Represents a snapshot of all accounts.</summary>
public sealed class Ledger(IReadOnlyDictionary<string, Account> accounts)
{
    /// <summary>Gets the sum of all balances and in-flight transfers, which must never change.</summary>
    public long Total => accounts.Values.Sum(account => (long)account.Balance) + accounts.Sum(payer => GetAmountInFlight(payer.Key, payer.Value));

    public long Sent => accounts.Values.Sum(account => account.Sent);

    /// <summary>
    /// Gets a value indicating whether no transfer is pending, and the highest transfer number received from each account equals the number
    /// of transfers that it sent.
    /// </summary>
    public bool IsSettled => accounts.All(payer =>
        payer.Value.Outgoing is null
        && accounts.Values.Select(payee => payee.Received.GetValueOrDefault(payer.Key)).Max() == payer.Value.Sent);

    private long GetAmountInFlight(string from, Account payer) =>
        payer.Outgoing is { } transfer && !accounts[transfer.To].HasReceived(from, transfer.Number) ? transfer.Amount : 0;
}
