using System.Data.Common;
using RedisLocking.EntityFrameworkCore.Tables;

namespace RedisLocking.EntityFrameworkCore.Commits;

/// <summary>Determines from its exception whether a failed command or commit might have taken effect.</summary>
internal static class FailureRules
{
    // The SQLSTATE class "connection exception", which a pooler returns if it loses its connection to the database.
    private const string ConnectionExceptionClass = "08";

    private const string StatementCompletionUnknown = "40003";

    /// <summary>Returns whether the database has responded with an error, or the fence has rejected the work.</summary>
    /// <param name="failure">The exception.</param>
    /// <param name="isConnected">False if the connection is known to be closed or broken.</param>
    public static bool IsRejection(Exception failure, bool isConnected)
    {
        if (failure is LockLostException || failure.InnerException is LockLostException)
            return true;

        // Drivers report a timeout or a network error with an inner exception. SQLite and SQL Server have no SQLSTATE.
        return DriverExceptions.Find(failure) switch
        {
            DbException { InnerException: null, SqlState: { Length: > 0 } state } =>
                state != StatementCompletionUnknown && !state.StartsWith(ConnectionExceptionClass, StringComparison.Ordinal),
            DbException { InnerException: null } => isConnected,
            _ => false,
        };
    }

    /// <summary>Returns whether the database might have completed the work, because the driver stopped waiting for its response.</summary>
    /// <inheritdoc cref="IsRejection" path="/param"/>
    public static bool IsOutcomeUnknown(Exception failure, bool isConnected)
    {
        var isFromDriver = failure is OperationCanceledException || DriverExceptions.Find(failure) is not null;
        return isFromDriver && !IsRejection(failure, isConnected);
    }
}
