namespace RedisLocking.TestApi;

/// <summary>Blocks a handler until the test opens the gate.</summary>
public sealed class Gate
{
    private readonly TaskCompletionSource _opened = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public Task PassAsync() => _opened.Task;

    public void Open() => _opened.TrySetResult();
}
