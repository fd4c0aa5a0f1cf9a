namespace RedisLocking.Recipes.Tests.Sites;

/// <summary>Represents a write that waits for the test, after the application has read the data that it depends on.</summary>
public sealed class PausedWrite
{
    private readonly TaskCompletionSource _resumed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource<Task> _reached = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public Task WaitUntilReachedAsync() => _reached.Task.WithTestTimeout();

    /// <summary>Lets the write continue, waits for it, and throws its exception, if any.</summary>
    public Task ResumeAsync()
    {
        _resumed.SetResult();
        return _reached.Task.Unwrap().WithTestTimeout();
    }

    public void Fail() => _resumed.SetException(new IOException("The database is unavailable."));

    internal Task RunAsync(Func<Task> write, CancellationToken cancellationToken)
    {
        var writing = WriteWhenResumedAsync();
        _reached.SetResult(writing);
        return writing;

        async Task WriteWhenResumedAsync()
        {
            await _resumed.Task.WaitAsync(TestTimeouts.LongOperation, cancellationToken);
            await write();
        }
    }
}
