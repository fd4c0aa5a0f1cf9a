using RedisLocking.Sql;

namespace RedisLocking.EntityFrameworkCore.Tokens;

/// <summary>Holds the marks and the idle limit that <see cref="PauseProtection"/> has given one transaction.</summary>
internal sealed class PauseState
{
    public HolderMarks Marks => field ??= new HolderMarks();

    /// <summary>Gets the locks for which the transaction has been prepared.</summary>
    public LockSet ProtectedLocks { get; private set; } = [];

    /// <summary>Gets the idle time after which the database terminates the transaction, or null if that limit must still be set.</summary>
    public TimeSpan? Limit { get; private set; }

    /// <summary>Gets an object that removes the idle limit from the connection when it's disposed.</summary>
    public IAsyncDisposable? LimitRemover { get; private set; }

    public void OnProtected(LockSet locks) => ProtectedLocks = locks;

    public void OnLimitSet(TimeSpan limit, IAsyncDisposable remover)
    {
        // Removing the first limit also removes the later ones.
        LimitRemover ??= remover;
        Limit = limit;
    }

    /// <summary>Reports a rollback to a savepoint, which undoes the marks and the idle limit on PostgreSQL.</summary>
    public void OnPartialRollback()
    {
        ProtectedLocks = [];
        Limit = null;
    }
}
