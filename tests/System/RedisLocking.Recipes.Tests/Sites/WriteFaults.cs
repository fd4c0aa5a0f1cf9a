namespace RedisLocking.Recipes.Tests.Sites;

/// <summary>Pauses or fails the next write of any application instance.</summary>
public sealed class WriteFaults
{
    private PausedWrite? _next;

    public PausedWrite PauseNext()
    {
        var write = new PausedWrite();
        Volatile.Write(ref _next, write);
        return write;
    }

    public void FailNext() => PauseNext().Fail();

    public async Task<int> SaveAsync(Func<Task<int>> save)
    {
        var count = 0;
        await RunAsync(async () => count = await save(), CancellationToken.None);
        return count;
    }

    public Task RunAsync(Func<Task> write, CancellationToken cancellationToken)
    {
        var paused = Interlocked.Exchange(ref _next, null);
        return paused is null ? write() : paused.RunAsync(write, cancellationToken);
    }
}
