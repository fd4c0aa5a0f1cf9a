namespace RedisLocking.EntityFrameworkCore.LateSaves;

/// <summary>Specifies whether a context belongs to the scope of a request. Only such a context is known not to be in use on another thread.</summary>
internal enum ContextOwnership
{
    Other,

    /// <summary>The context's changes might be the request's, but it might also be in use on another thread.</summary>
    Possible,

    Scope,
}
