namespace RedisLocking.EntityFrameworkCore.AutomaticFence;

/// <summary>Specifies whether a context belongs to the scope of a request. Any other context might be in use on another thread.</summary>
internal enum ContextOwnership
{
    Other,

    /// <summary>The scope gets its context from a factory method of the application, and might have got this one.</summary>
    Possible,

    Scope,
}
