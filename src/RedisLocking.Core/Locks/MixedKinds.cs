namespace RedisLocking.Core.Locks;

/// <summary>The error for a name that is held as one kind of lock and requested as another.</summary>
internal static class MixedKinds
{
    /// <param name="name">The lock.</param>
    /// <param name="heldAs">The kind that is held, with its article: "a mutex".</param>
    /// <param name="askedFor">The kind that was requested.</param>
    public static LockUnavailableException Exception(LockName name, string heldAs, string askedFor) =>
        new(name, $"Lock '{name}' is held as {heldAs} and was asked for as {askedFor}: a name stands for one kind of lock.") { IsOtherKind = true };
}
