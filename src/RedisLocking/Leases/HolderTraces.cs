using System.Diagnostics;
using RedisLocking.Connections;
using RedisLocking.Core.Threads;
using RedisLocking.Scripting;
using RedisLocking.Timing;
using StackExchange.Redis;

namespace RedisLocking.Leases;

/// <summary>
/// Stores the holder's trace context next to the lock in Redis, so that the spans of waiters can link to it. This is done only for recorded spans,
/// and writes don't wait for a reply, because a failure loses only a link.
/// </summary>
internal sealed class HolderTraces(RedisConnection connection, MonotonicClock clock)
{
    // The TTL removes the trace of a holder that crashed. Waiters can't link to a holder that holds the lock for longer.
    private static readonly TimeSpan TraceTtl = TimeSpan.FromMinutes(10);
    private static readonly Task<RedisValue> NoTrace = Task.FromResult(RedisValue.Null);
    private static readonly TimeSpan ReplyTimeout = TimeSpan.FromMilliseconds(250);

    /// <summary>Reads the holder's trace context, concurrently with the acquire attempt. Does nothing unless the span is recorded.</summary>
    public Task<RedisValue> FindAsync(LockKeys keys, Activity? activity) =>
        activity is { Recorded: true } ? SendAsync(database => database.Strings.GetAsync(keys.Trace).AsReaderTask()) : NoTrace;

    /// <summary>Links the span to the holder's span, using the task that <see cref="FindAsync"/> returned.</summary>
    public async ValueTask LinkAsync(Activity? activity, Task<RedisValue> holderTrace)
    {
        if (activity is null)
            return;
        try
        {
            var traceParent = await holderTrace.WaitAsync(ReplyTimeout, clock.Provider).ConfigureAwait(false);
            if (ActivityContext.TryParse(traceParent, traceState: null, isRemote: true, out var holder))
                activity.AddLink(new ActivityLink(holder));
        }
        catch (TimeoutException)
        {
            // The link is optional, so a slow reply must not delay the caller any further.
        }
    }

    /// <summary>Stores the trace context of the holder's span. Does nothing unless the span is recorded.</summary>
    public void Store(LockKeys keys, Activity? activity)
    {
        if (activity is { Recorded: true, Id: { } id })
            _ = SendAsync(database => database.StringSetAsync(keys.Trace, id, TraceTtl, When.Always, CommandFlags.FireAndForget));
    }

    /// <summary>
    /// Removes the trace context. The command is sent before the release, so it normally runs before the next holder stores its trace context. It
    /// can remove that context only if the release overtakes it on the spare client's connection.
    /// </summary>
    public void Clear(LockKeys keys) => _ = SendAsync(database => database.KeyDeleteAsync(keys.Trace, CommandFlags.FireAndForget));

    private async Task<T> SendAsync<T>(Func<IDatabase, Task<T>> send)
        where T : struct
    {
        try
        {
            if (connection.Current is not { } client)
                return default;
            var database = connection.SelectClient(client).GetDatabase();
            return await BlockedThread.Relay(send(database)).ConfigureAwait(false);
        }
        catch (Exception)
        {
            // A tracing failure must never fail the acquisition or the release.
            return default;
        }
    }
}
