using System.Data.Common;
using Microsoft.EntityFrameworkCore.Storage;
using RedisLocking.EntityFrameworkCore.Commands;
using RedisLocking.EntityFrameworkCore.Tables;
using RedisLocking.EntityFrameworkCore.Tokens;

namespace RedisLocking.EntityFrameworkCore.AutomaticFence;

// This part watches the application's commands under a lock, because they can wait for the rows that a paused holder has written. It also
// reports the termination of the context's own transaction.
internal sealed partial class ContextFence
{
    private PausedHolderWatch? _commandWatch;

    /// <summary>Stops the watch of the current command, which has completed or no longer waits for a row.</summary>
    public void StopWatchingCommand() => Interlocked.Exchange(ref _commandWatch, null)?.Dispose();

    /// <inheritdoc cref="PauseProtection.BeforeConnectionClosesAsync"/>
    public ValueTask BeforeConnectionClosesAsync() => _checker.BeforeConnectionClosesAsync();

    /// <inheritdoc cref="TerminationDetector.Find"/>
    public LockException? FindTermination(IDbContextTransaction transaction) => _checker.Terminations.Find(transaction);

    /// <summary>Returns the exception to throw if a command has failed because the database terminated its transaction, and otherwise null.</summary>
    public LockException? DetectTermination(Exception failure) => _checker.Terminations.Detect(_hiddenTransaction?.Guarded ?? _transaction, failure);

    /// <summary>Returns the exception to throw if an operation on a transaction has failed because the database terminated it, and otherwise null.</summary>
    public LockException? DetectTermination(DbTransaction transaction, Exception failure) =>
        _transaction?.DriverTransaction == transaction ? _checker.Terminations.Detect(_transaction, failure) : null;

    private void WatchCommand(SqlEffect effect, LockSet locks)
    {
        StopWatchingCommand();
        var mayWaitForRows = effect is not (SqlEffect.Read or SqlEffect.Setting);
        if (mayWaitForRows && locks.Count > 0)
            _commandWatch = _checker.Rows.WatchForPausedHolder(locks);
    }
}
