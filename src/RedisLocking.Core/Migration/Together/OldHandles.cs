using RedisLocking.Core.Threads;

namespace RedisLocking.Core.Migration.Together;

/// <summary>Releases the lock handles of the old libraries.</summary>
internal static class OldHandles
{
    /// <summary>Disposes the handle. For a synchronous caller, uses the synchronous method to avoid depending on the thread pool.</summary>
    public static ValueTask ReleaseAsync<THandle>(THandle handle)
        where THandle : IDisposable, IAsyncDisposable
    {
        if (!BlockedThread.MayBlock)
            return handle.DisposeAsync();
        handle.Dispose();
        return ValueTask.CompletedTask;
    }
}
