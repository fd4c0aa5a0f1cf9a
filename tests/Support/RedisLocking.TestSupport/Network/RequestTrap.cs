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

    public bool TryTrigger(ReadOnlySpan<byte> request) =>
        request.IndexOf(bytes) >= 0 && Interlocked.Exchange(ref _triggered, 1) == 0;

    public void SetDone() => _done.TrySetResult();

    public void Cancel()
    {
        _done.TrySetCanceled();
        detained?.Cancel();
    }
}
