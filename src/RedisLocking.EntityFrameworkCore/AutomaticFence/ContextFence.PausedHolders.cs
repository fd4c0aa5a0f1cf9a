using RedisLocking.EntityFrameworkCore.Commands;
using RedisLocking.EntityFrameworkCore.Tables;

namespace RedisLocking.EntityFrameworkCore.AutomaticFence;

// This part watches the application's commands under a lock, because they can wait for the rows that a paused holder has written.
internal sealed partial class ContextFence
{
    private PausedHolderWatch? _commandWatch;

    /// <summary>Stops the watch of the current command, which has completed or no longer waits for a row.</summary>
    public void StopWatchingCommand() => Interlocked.Exchange(ref _commandWatch, null)?.Dispose();

    private void WatchCommand(SqlEffect effect, LockSet locks)
    {
        StopWatchingCommand();
        var mayWaitForRows = effect is not (SqlEffect.Read or SqlEffect.Setting);
        if (mayWaitForRows && locks.Count > 0)
            _commandWatch = _checker.Rows.WatchForPausedHolder(locks);
    }
}
