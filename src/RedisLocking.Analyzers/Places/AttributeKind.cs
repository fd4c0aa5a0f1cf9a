namespace RedisLocking.Analyzers.Places;

/// <summary>The attributes that need a reader, by their names in brackets.</summary>
internal enum AttributeKind
{
    Locked,
    Idempotent,
    Fenced,
}
