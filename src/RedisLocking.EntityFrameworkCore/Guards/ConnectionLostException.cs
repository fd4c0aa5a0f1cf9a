using System.Data.Common;

namespace RedisLocking.EntityFrameworkCore.Guards;

/// <summary>
/// Indicates that the connection of a guarded transaction has closed. It derives from <see cref="DbException"/>, so that callers treat it as an outage.
/// </summary>
internal sealed class ConnectionLostException(string contextName, Exception? failure = null) : DbException(
    $"The connection of {contextName} was lost inside a guarded transaction, so the transaction was not committed. {ProbableCause}", failure)
{
    private const string ProbableCause =
        "The database terminates a transaction that blocks a newer lock holder, or that is idle for longer than "
        + $"{nameof(DbContextFencingOptions)}.{nameof(DbContextFencingOptions.IdleLimit)}. "
        + "By default, that's two minutes for a request, and one TTL directly before any commit. "
        + "If the process was not paused, move slow calls out of the transaction, or raise that limit.";

    public override bool IsTransient => true;

    /// <summary>Returns the message of the <see cref="LockException"/> that reports a lost connection to the caller of a request.</summary>
    public static string CreateMessage(LockName name) =>
        $"The transaction under lock '{name}' has lost its connection, and nothing is committed. {ProbableCause}";
}
