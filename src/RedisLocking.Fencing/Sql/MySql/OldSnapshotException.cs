using System.Data.Common;
using System.Diagnostics.CodeAnalysis;

namespace RedisLocking.Sql;

/// <summary>
/// The exception that is thrown on MySQL and MariaDB when a transaction's snapshot predates a commit under the same lock. It has the SQLSTATE of a
/// serialization failure, which PostgreSQL reports natively in this situation.
/// </summary>
[SuppressMessage("Design", "CA1032", Justification = "Only the guard creates it. Callers catch DbException.")]
internal sealed class OldSnapshotException(LockName name, DbException? cause = null) : DbException(
    $"The snapshot of this transaction is older than a commit under lock '{name}', so its reads would miss that commit. "
    + "Retry the transaction. To prevent this error, call GuardAsync before the first read, or use READ COMMITTED.",
    cause)
{
    public override string SqlState => "40001";

    public override bool IsTransient => true;
}
