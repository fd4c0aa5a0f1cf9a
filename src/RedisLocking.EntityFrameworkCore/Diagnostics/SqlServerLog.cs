using Microsoft.Extensions.Logging;

namespace RedisLocking.EntityFrameworkCore.Diagnostics;

/// <summary>Defines the log events that are specific to SQL Server. They share their categories and ID range with <see cref="FencingLog"/>.</summary>
internal static partial class SqlServerLog
{
    [LoggerMessage(130, LogLevel.Warning,
        "[Fenced] uses {Context}, whose database has READ_COMMITTED_SNAPSHOT turned off. Other connections wait to read the rows that a handler has "
        + "changed, so a second context in the handler can time out, and a duplicate idempotent request waits instead of getting 409. Turn the "
        + "database option on, or call SuppressStartupWarnings<TContext>() in the options of AddFence")]
    public static partial void FencedWithoutReadCommittedSnapshot(ILogger logger, string context);

    [LoggerMessage(131, LogLevel.Warning,
        "[Fenced] uses {Context}, whose connection string enables MultipleActiveResultSets. EF Core then creates no savepoint for a save, so a "
        + "handler that catches a failed save of multiple rows commits nothing. Remove that setting, or call SuppressStartupWarnings<TContext>() "
        + "in the options of AddFence")]
    public static partial void FencedWithMultipleActiveResultSets(ILogger logger, string context);

    [LoggerMessage(132, LogLevel.Warning,
        "{Request} has opened the SQL Server connection of {Context} without EF Core before its fencing token was recorded. Its reads aren't "
        + "protected until EF Core sends a command, so a write that depends on them can lose an update. Set RecordTokenOnAcquire, or call "
        + "Database.OpenConnectionAsync() first")]
    public static partial void ConnectionOpenedBeforeToken(ILogger logger, string request, string context);
}
