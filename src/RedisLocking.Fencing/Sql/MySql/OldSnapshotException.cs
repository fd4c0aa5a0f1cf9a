using System.Data.Common;
using System.Diagnostics.CodeAnalysis;

namespace RedisLocking.Sql;

/// <summary>The serialization failure that PostgreSQL reports itself and MySQL does not.</summary>
[SuppressMessage("Design", "CA1032", Justification = "Only the guard creates it. Callers catch DbException.")]
internal sealed class OldSnapshotException(LockName name, DbException? cause = null) : DbException(
    $"The snapshot of this transaction is older than a commit under lock '{name}', so its reads would miss that commit. "
    + "Run it again. To prevent this, guard before the first read, or use READ COMMITTED.",
    cause)
{
    public override string SqlState => "40001";

    public override bool IsTransient => true;
}
