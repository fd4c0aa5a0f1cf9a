using System.Data.Common;

namespace RedisLocking.EntityFrameworkCore.Guards;

/// <summary>The server has closed the connection with an error that the driver does not call transient, as it does at the idle limit.</summary>
internal sealed class CommitInterruptedException(string context, DbException failure) : DbException(
    $"The connection of {context} was lost at the commit, which may have happened: {failure.Message}", failure)
{
    public override bool IsTransient => true;
}
