using System.Data.Common;
using System.Diagnostics.CodeAnalysis;

namespace RedisLocking.Sql;

/// <summary>Represents the serialization failure that PostgreSQL reports natively, but MySQL doesn't.</summary>
[SuppressMessage("Design", "CA1032", Justification = "Only the guard creates it. Callers catch DbException.")]
internal sealed class OldSnapshotException(LockName name, DbException? cause = null) : DbException(
    $"The snapshot of this transaction is older than a commit under lock '{name}', so its reads would miss that commit. "
    + "Run it again. To prevent this, guard before the first read, or use READ COMMITTED.",
    cause)
{
    public override string SqlState => "40001";

    public override bool IsTransient => true;
}
