namespace RedisLocking.Core.Locks;

/// <summary>
/// Marks the async flow in which <c>[Locked]</c> or <c>[Idempotent]</c> acquires the locks of a request. Unlike a direct call, such an acquisition
/// doesn't fail at its deadline if this process is too busy to read the reply, because the request would succeed without the attribute.
/// </summary>
/// <remarks>The mark isn't an argument, because it must pass through the application's wrappers of the provider, its locks and the response store.</remarks>
internal sealed class RequestAcquisition : IDisposable
{
    private static readonly AsyncLocal<RequestAcquisition?> Current = new();

    private volatile bool _isCompleted;

    private RequestAcquisition()
    {
    }

    public static bool IsInProgress => Current.Value is { _isCompleted: false };

    /// <summary>Marks the current async flow until the result is disposed.</summary>
    public static RequestAcquisition Start()
    {
        var acquisition = new RequestAcquisition();
        Current.Value = acquisition;
        return acquisition;
    }

    /// <summary>Removes the mark, including from tasks that have inherited it.</summary>
    public void Dispose() => _isCompleted = true;
}
