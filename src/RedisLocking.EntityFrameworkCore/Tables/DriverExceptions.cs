using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Storage;
using RedisLocking.Core.Requests.Transactions;

namespace RedisLocking.EntityFrameworkCore.Tables;

/// <summary>Identifies exceptions that come from the database or its connection.</summary>
internal static class DriverExceptions
{
    /// <summary>
    /// Returns the driver's exception, even if EF Core has wrapped it. That includes every error that the database returns, such as a duplicate key, and not
    /// only connection failures. Returns null for other failures.
    /// </summary>
    public static Exception? Find(Exception failure) => failure switch
    {
        _ when DatabaseErrors.IsOutage(failure) => failure,
        RetryLimitExceededException or DbUpdateException or InvalidOperationException when failure.InnerException is { } cause => Find(cause),
        _ => null,
    };
}
