using System.Data.Common;
using System.Diagnostics.CodeAnalysis;

namespace RedisLocking.Sql;

/// <summary>The serialization failure that PostgreSQL reports itself and MySQL does not.</summary>
[SuppressMessage("Design", "CA1032", Justification = "Only the guard creates it. Callers catch DbException.")]
internal sealed class OldSnapshotException(LockName name) : DbException(
    $"This transaction has read before the guard of lock '{name}', and another one has committed under that lock since. Its reads would miss that commit. "
    + "Run it again. To prevent this, guard before the first read, or use READ COMMITTED.")
{
    public override string SqlState => "40001";

    public override bool IsTransient => true;
}
