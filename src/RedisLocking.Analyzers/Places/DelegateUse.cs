namespace RedisLocking.Analyzers.Places;

/// <summary>Specifies how a project uses a function. If there are multiple uses, the highest value applies.</summary>
internal enum DelegateUse
{
    /// <summary>The function is only called directly, or isn't used.</summary>
    None,

    /// <summary>The function is converted to a delegate, which other code might map to an endpoint.</summary>
    Passed,

    /// <summary>The function is the handler of an endpoint.</summary>
    Mapped,
}
