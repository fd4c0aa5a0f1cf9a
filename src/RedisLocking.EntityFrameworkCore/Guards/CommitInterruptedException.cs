using System.Data.Common;

namespace RedisLocking.EntityFrameworkCore.Guards;

/// <summary>
/// Indicates that the database server closed the connection during a commit, with an error that the driver doesn't classify as transient. For example, this
/// happens if the transaction was idle for longer than <c>DbContextFencingOptions.IdleLimit</c>.
/// </summary>
internal sealed class CommitInterruptedException(string contextName, DbException failure) : DbException(
    $"The connection of {contextName} was lost at commit time, so it is unknown whether the transaction was committed: {failure.Message}", failure)
{
    public override bool IsTransient => true;
}
