using System.Data.Common;
using System.Net.Sockets;

namespace RedisLocking.Core.Requests.Transactions;

/// <summary>
/// Classifies the exceptions of database drivers. <c>SqlSession</c> duplicates this rule, because <c>RedisLocking.Fencing</c> doesn't depend on the core
/// package.
/// </summary>
internal static class DatabaseErrors
{
    /// <summary>
    /// Determines whether the database didn't respond or returned an error. Drivers don't wrap all network errors in a <see cref="DbException"/>.
    /// </summary>
    public static bool IsOutage(Exception failure) => failure is DbException or SocketException or IOException or TimeoutException;
}
