using RedisLocking.Core.Threads;

namespace RedisLocking.Core.Migration.Together;

/// <summary>The objects for held locks of the old libraries.</summary>
internal static class OldHandles
{
    /// <summary>Disposes the handle. A synchronous caller gets the synchronous method, which needs no thread of the pool.</summary>
    public static ValueTask ReleaseAsync<THandle>(THandle handle)
        where THandle : IDisposable, IAsyncDisposable
    {
        if (!BlockedThread.MayBlock)
            return handle.DisposeAsync();
        handle.Dispose();
        return ValueTask.CompletedTask;
    }
}
