namespace RedisLocking.Analyzers.Places;

/// <summary>What a project does with a function. Of several uses, the highest counts.</summary>
internal enum DelegateUse
{
    /// <summary>It is only called, or not used.</summary>
    None,

    /// <summary>It becomes a delegate, which other code may map.</summary>
    Passed,

    /// <summary>It is the handler of an endpoint.</summary>
    Mapped,
}
