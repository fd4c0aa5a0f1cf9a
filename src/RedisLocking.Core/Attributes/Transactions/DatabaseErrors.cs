using System.Data.Common;
using System.Net.Sockets;

namespace RedisLocking.Core.Attributes.Transactions;

/// <summary>Classifies the exceptions of database drivers. <c>RedisLocking.Fencing</c> does not depend on the core, and has the same rule in <c>SqlSession</c>.</summary>
internal static class DatabaseErrors
{
    /// <summary>Whether the database did not answer, or answered with an error. Drivers do not wrap all errors of the network.</summary>
    public static bool IsOutage(Exception failure) => failure is DbException or SocketException or IOException or TimeoutException;
}
