namespace RedisLocking.Optimistic;

/// <summary>
/// Specifies which changes by other transactions the body of an <see cref="StmExtensions"/> transaction can see. The levels are ordered
/// from strictest to weakest, and have the same names as in etcd.
/// </summary>
/// <remarks>
/// At every level, a write without a read recreates an entry that was deleted concurrently.
/// </remarks>
public enum StmIsolation
{
    /// <summary>
    /// All entries are read at one revision, and the commit succeeds only if none of them has changed. It also fails if an entry that was
    /// written without being read has changed since the body's first read. This is the default.
    /// </summary>
    SerializableSnapshot,

    /// <summary>
    /// Like <see cref="SerializableSnapshot"/>, but an entry that is written without being read is overwritten even if it has changed.
    /// </summary>
    Serializable,

    /// <summary>
    /// Repeated reads of an entry return the same value, and the commit succeeds only if no entry that was read has changed. Different
    /// entries can be read at different revisions, so a body can see a state that never existed. In that case, its results are neither
    /// written nor returned.
    /// </summary>
    RepeatableReads,

    /// <summary>
    /// Each read returns the latest committed value, and the commit doesn't check the entries that were read, so updates can be lost. It still
    /// checks sequences, required leases, and the <see cref="VersionAttribute"/> property of values that are written.
    /// </summary>
    ReadCommitted,
}
