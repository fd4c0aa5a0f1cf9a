namespace RedisLocking.TestSupport;

/// <summary>Detects the first request, on any connection, that contains the specified bytes.</summary>
internal sealed class RequestTrap(byte[] bytes, DetainedRequest? detained = null)
{
    private readonly TaskCompletionSource _done = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private int _sprung;

    /// <summary>Gets a task that completes when the trapped request has run and its connection is closed.</summary>
    public Task Done => _done.Task;

    /// <summary>Gets the object that controls when the request is delivered, or null if it's delivered immediately.</summary>
    public DetainedRequest? Detained => detained;

    public bool SpringsOn(ReadOnlySpan<byte> request) =>
        request.IndexOf(bytes) >= 0 && Interlocked.Exchange(ref _sprung, 1) == 0;

    public void SetDone() => _done.TrySetResult();

    public void GiveUp()
    {
        _done.TrySetCanceled();
        detained?.GiveUp();
    }
}
