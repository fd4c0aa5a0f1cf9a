using System.Data.Common;

namespace RedisLocking.EntityFrameworkCore.Guards;

/// <summary>The connection of a guarded transaction has closed. It is a <see cref="DbException"/>, because callers treat it as an outage.</summary>
internal sealed class ConnectionLostException(string context) : DbException(
    $"The connection of {context} was lost inside a guarded transaction, so nothing of it is committed. "
    + $"The database also ends a transaction that sends nothing for longer than {nameof(DbContextFencingOptions)}.{nameof(DbContextFencingOptions.IdleLimit)}.")
{
    public override bool IsTransient => true;
}
