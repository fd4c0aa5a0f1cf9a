namespace RedisLocking.Analyzers.Places;

/// <summary>Identifies the attributes whose placement and registration the analyzers check. The member names appear in diagnostic messages.</summary>
internal enum AttributeKind
{
    Locked,
    Idempotent,
    Fenced,
}
