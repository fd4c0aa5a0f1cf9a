namespace Transfers.Accounts;

/// <summary>Represents an account, including the state that makes transfers across hash slots happen exactly once.</summary>
public sealed class Account
{
    public int Balance { get; set; }

    /// <summary>Gets or sets the number of transfers sent by <see cref="Bank.SendAsync"/>, which is also the latest transfer's number.</summary>
    public long Sent { get; set; }

    /// <summary>Gets or sets the pending outgoing transfer, or null if there is none.</summary>
    public Transfer? Outgoing { get; set; }

    /// <summary>Gets the number of the latest transfer received from each sender.</summary>
    public Dictionary<string, long> Received { get; init; } = [];

    public bool HasReceived(string from, long number) => Received.GetValueOrDefault(from) >= number;
}

/// <summary>Represents money that was debited from one account for another.</summary>
public sealed record Transfer(long Number, string To, int Amount);
