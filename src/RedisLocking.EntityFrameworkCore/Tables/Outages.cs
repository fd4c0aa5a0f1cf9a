using System.Data.Common;
using System.Net.Sockets;
using Microsoft.EntityFrameworkCore.Storage;

namespace RedisLocking.EntityFrameworkCore.Tables;

/// <summary>Recognizes that the database did not answer.</summary>
internal static class Outages
{
    /// <summary>Returns the driver's exception, also from inside the one that an execution strategy puts around it. Null for other failures.</summary>
    public static Exception? Find(Exception failure) => failure switch
    {
        DbException or TimeoutException or SocketException => failure,
        RetryLimitExceededException or InvalidOperationException when failure.InnerException is { } cause => Find(cause),
        _ => null,
    };
}
