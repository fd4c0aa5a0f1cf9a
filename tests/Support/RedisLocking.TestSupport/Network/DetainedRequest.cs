namespace RedisLocking.TestSupport;

/// <summary>
/// Represents a request that is delayed after its connection is closed, like a retransmitted packet. The server runs it after the requests that the
/// client has sent in the meantime.
/// </summary>
public sealed class DetainedRequest
{
    private readonly TaskCompletionSource _caught = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _delivery = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Gets a task that completes when the request has been intercepted and the client is disconnected.</summary>
    public Task Caught => _caught.Task;

    /// <summary>Gets a task that completes when the test requests the delivery.</summary>
    internal Task DeliveryRequested => _delivery.Task;

    /// <summary>Gets or sets the task that completes when the server has run the request.</summary>
    internal Task Delivered { get; set; } = Task.CompletedTask;

    /// <summary>Delivers the request and waits until the server has run it.</summary>
    public async Task DeliverAsync()
    {
        _delivery.TrySetResult();
        await Delivered;
    }

    internal void SetCaught() => _caught.TrySetResult();

    internal void Cancel()
    {
        _caught.TrySetCanceled();
        _delivery.TrySetCanceled();
    }
}
