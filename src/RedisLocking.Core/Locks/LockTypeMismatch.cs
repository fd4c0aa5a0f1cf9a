namespace RedisLocking.Core.Locks;

/// <summary>
/// Creates the exception for a name that is held as one lock type and requested as another. The message must match the one in
/// <c>Scripting/layout.lua</c>.
/// </summary>
internal static class LockTypeMismatch
{
    /// <param name="name">The name of the lock.</param>
    /// <param name="heldAs">The lock type that is held, with its article, such as "a mutex".</param>
    /// <param name="requestedAs">The lock type that was requested, with its article.</param>
    public static LockUnavailableException CreateException(LockName name, string heldAs, string requestedAs) =>
        new(name, $"Lock '{name}' is held as {heldAs} but was requested as {requestedAs}. Use a different name for each lock type.") { IsOtherKind = true };
}
