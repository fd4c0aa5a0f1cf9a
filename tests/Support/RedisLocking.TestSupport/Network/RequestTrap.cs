namespace RedisLocking.TestSupport;

/// <summary>Detects the first request, on any connection, that contains the specified bytes.</summary>
internal sealed class RequestTrap(byte[] bytes, DetainedRequest? detained = null)
{
    private readonly TaskCompletionSource _done = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private int _triggered;

    /// <summary>Gets a task that completes when the trapped request has run and its connection is closed.</summary>
    public Task Done => _done.Task;

    /// <summary>Gets the object that controls when the request is delivered, or null if it's delivered immediately.</summary>
    public DetainedRequest? Detained => detained;

    /// <summary>Triggers the trap if the request matches. Returns true only for the first matching request.</summary>
    public bool TryTrigger(ReadOnlySpan<byte> request)
    {
        if (request.IndexOf(bytes) < 0)
            return false;

        var wasTriggered = Interlocked.Exchange(ref _triggered, 1) != 0;
        return !wasTriggered;
    }

    public void SetDone() => _done.TrySetResult();

    public void Cancel()
    {
        _done.TrySetCanceled();
        detained?.Cancel();
    }
}
