using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Storage;
using RedisLocking.Core.Attributes.Transactions;

namespace RedisLocking.EntityFrameworkCore.Tables;

/// <summary>Recognizes that the database did not answer.</summary>
internal static class Outages
{
    /// <summary>Returns the driver's exception, also from inside those that EF puts around it. Null for other failures.</summary>
    public static Exception? Find(Exception failure) => failure switch
    {
        _ when DatabaseErrors.IsOutage(failure) => failure,
        RetryLimitExceededException or DbUpdateException or InvalidOperationException when failure.InnerException is { } cause => Find(cause),
        _ => null,
    };
}
