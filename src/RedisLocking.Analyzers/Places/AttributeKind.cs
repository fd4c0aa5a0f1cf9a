namespace RedisLocking.Analyzers.Places;

/// <summary>Identifies the attributes that take effect only if some code reads them. The member names appear in messages.</summary>
internal enum AttributeKind
{
    Locked,
    Idempotent,
    Fenced,
}
