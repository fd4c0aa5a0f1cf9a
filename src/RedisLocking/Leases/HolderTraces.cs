using System.Diagnostics;
using RedisLocking.Connections;
using RedisLocking.Core.Threads;
using RedisLocking.Scripting;
using RedisLocking.Timing;
using StackExchange.Redis;

namespace RedisLocking.Leases;

/// <summary>
/// Stores the trace of the holder beside the lock in Redis, so that the spans of its waiters can link to it. Only for recorded spans, and without
/// waiting for answers, because a failure only costs a link.
/// </summary>
internal sealed class HolderTraces(RedisConnection connection, MonotonicClock clock)
{
    // For holders that have died. Longer holds are not linked.
    private static readonly TimeSpan Kept = TimeSpan.FromMinutes(10);
    private static readonly Task<RedisValue> Nothing = Task.FromResult(RedisValue.Null);
    private static readonly TimeSpan AnswerTimeout = TimeSpan.FromMilliseconds(250);

    /// <summary>Reads the trace of the holder, in parallel to the attempt to take the lock. Only if the span is recorded.</summary>
    public Task<RedisValue> FindAsync(LockKeys keys, Activity? activity) =>
        activity is { Recorded: true } ? SendAsync(database => database.StringGetAsync(keys.Trace)) : Nothing;

    /// <summary>Links the span to that of the holder.</summary>
    public async ValueTask LinkAsync(Activity? activity, Task<RedisValue> found)
    {
        if (activity is null)
            return;
        try
        {
            if (ActivityContext.TryParse(await found.WaitAsync(AnswerTimeout, clock.Provider).ConfigureAwait(false), traceState: null, isRemote: true, out var holder))
                activity.AddLink(new ActivityLink(holder));
        }
        catch (TimeoutException)
        {
            // The span gets no link.
        }
    }

    public void Leave(LockKeys keys, Activity? activity)
    {
        if (activity is { Recorded: true, Id: { } id })
            _ = SendAsync(database => database.StringSetAsync(keys.Trace, id, Kept, When.Always, CommandFlags.FireAndForget));
    }

    /// <summary>Removes the trace. This is sent before the release, so it removes that of the next holder only if the spare client sends the release.</summary>
    public void Clear(LockKeys keys) => _ = SendAsync(database => database.KeyDeleteAsync(keys.Trace, CommandFlags.FireAndForget));

    private async Task<T> SendAsync<T>(Func<IDatabase, Task<T>> send)
        where T : struct
    {
        try
        {
            return connection.Current is { } client ? await BlockedThread.Relay(send(connection.ForThisThread(client).GetDatabase())).ConfigureAwait(false) : default;
        }
        catch (Exception)
        {
            // The acquire or the release must go on, whatever the client throws.
            return default;
        }
    }
}
