using System.Data.Common;

namespace RedisLocking.EntityFrameworkCore.Guards;

/// <summary>
/// Indicates that the database server closed the connection during a commit, with an error that the driver doesn't classify as transient. The idle limit
/// causes such an error.
/// </summary>
internal sealed class CommitInterruptedException(string contextName, DbException failure) : DbException(
    $"The connection of {contextName} was lost at the commit, which may have happened: {failure.Message}", failure)
{
    public override bool IsTransient => true;
}
