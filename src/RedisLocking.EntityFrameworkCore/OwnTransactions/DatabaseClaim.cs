namespace RedisLocking.EntityFrameworkCore.OwnTransactions;

/// <summary>What one lease has claimed in one fence table, through any context.</summary>
internal sealed class DatabaseClaim
{
    private volatile GuardedTransaction? _raisedIn;

    public bool IsRaised { get; private set; }

    /// <summary>A later lease of the same scope, if no other holder has used the database in between. Its claim counts for this one.</summary>
    public HeldLock? Successor { get; set; }

    /// <param name="transaction">Null if the statement has committed by itself.</param>
    public void NoteRaised(GuardedTransaction? transaction) => (_raisedIn, IsRaised) = (transaction, true);

    /// <summary>Whether another open transaction has raised the row. Then it keeps the next holder out, and this one would wait for it forever.</summary>
    public bool IsHeldBeside(HeldLock held, GuardedTransaction? transaction) => _raisedIn is { IsOpen: true } other && other != transaction && other.Holds(held);
}
