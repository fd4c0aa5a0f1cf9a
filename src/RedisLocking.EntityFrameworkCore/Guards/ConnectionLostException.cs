using System.Data.Common;

namespace RedisLocking.EntityFrameworkCore.Guards;

/// <summary>
/// Indicates that the connection of a guarded transaction has closed. It derives from <see cref="DbException"/>, so that callers treat it as an outage.
/// </summary>
internal sealed class ConnectionLostException(string contextName) : DbException(
    $"The connection of {contextName} was lost inside a guarded transaction, so nothing of it is committed. "
    + "The database also terminates a transaction that is idle for longer than "
    + $"{nameof(DbContextFencingOptions)}.{nameof(DbContextFencingOptions.IdleLimit)}.")
{
    public override bool IsTransient => true;
}
