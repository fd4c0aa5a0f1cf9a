using Microsoft.Extensions.Logging;

namespace RedisLocking.EntityFrameworkCore.Diagnostics;

/// <summary>Defines the log events about the transactions of paused holders. They share their category and ID range with <see cref="FencingLog"/>.</summary>
internal static partial class PausedHolderLog
{
    [LoggerMessage(138, LogLevel.Warning,
        "{Context} was waiting under lock '{Name}', and has terminated the transaction of a previous holder, which had been idle for longer than the "
        + "TTL (PostgreSQL process {Sessions}). Its writes are rolled back")]
    public static partial void PausedHolderTerminated(ILogger logger, string context, string name, string sessions);

    [LoggerMessage(139, LogLevel.Warning,
        "{Context} is waiting under lock '{Name}' while a previous holder has an open transaction, which its database role can't terminate. Use one "
        + "role for all holders, grant pg_read_all_stats and pg_signal_backend, or set IdleLimit")]
    public static partial void CannotTerminatePausedHolder(ILogger logger, string context, string name);
}
