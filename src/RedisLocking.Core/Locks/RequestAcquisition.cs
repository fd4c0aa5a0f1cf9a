namespace RedisLocking.Core.Locks;

/// <summary>
/// Marks the async flow in which <c>[Locked]</c> or <c>[Idempotent]</c> acquires the locks of a request. Unlike a direct call, such an acquisition
/// doesn't fail at its deadline if this process is too busy to read the reply, because the request would succeed without the attribute.
/// </summary>
/// <remarks>The mark isn't an argument, because it must pass through the application's wrappers of the provider, its locks and the response store.</remarks>
internal static class RequestAcquisition
{
    private static readonly object Mark = new();
    private static readonly AsyncLocal<object?> Current = new();

    public static bool IsInProgress => Current.Value is not null;

    /// <summary>Marks the rest of the calling method. That method must be async, so that the mark doesn't reach its caller or the handler.</summary>
    public static void Enter() => Current.Value = Mark;
}
