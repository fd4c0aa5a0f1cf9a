using RedisLocking.Connections;
using RedisLocking.Core.Threads;
using RedisLocking.Timing;
using StackExchange.Redis;

namespace RedisLocking.Scripting;

/// <summary>
/// Represents a hedged call. If the reply is delayed, a copy of the call is sent through a second Redis client, and the first reply is used.
/// The script must be idempotent.
/// </summary>
internal sealed class HedgedCall : TaskCompletionSource<RedisResult>
{
    // The time to wait for a reply before the copy is sent. It's half of the minimum lease TTL, and longer than most round trips.
    private static readonly TimeSpan HedgeDelay = TimeSpan.FromMilliseconds(50);

    private readonly SpareClient _spare;
    private readonly Func<IConnectionMultiplexer, Task<RedisResult>> _sendCopy;
    private readonly MonotonicClock _clock;
    private readonly TimeSpan _deadline;
    private readonly ITimer _timer;

    private HedgedCall(SpareClient spare, Func<IConnectionMultiplexer, Task<RedisResult>> sendCopy, MonotonicClock clock, TimeSpan deadline)
    {
        _spare = spare;
        _sendCopy = sendCopy;
        _clock = clock;
        _deadline = deadline;
        _timer = ThreadTimer.Create(clock.Provider, static call => _ = ((HedgedCall)call!).SendCopyAsync(), this);
    }

    /// <summary>Returns the first reply to the call or to its hedged copy.</summary>
    /// <param name="call">The original call.</param>
    /// <param name="spare">The second client. No copy is sent while it's disconnected.</param>
    /// <param name="sendCopy">Sends the copy.</param>
    /// <param name="clock">The clock.</param>
    /// <param name="deadline">The time after which no copy is sent.</param>
    public static Task<RedisResult> RunAsync(
        Task<RedisResult> call, SpareClient spare, Func<IConnectionMultiplexer, Task<RedisResult>> sendCopy, MonotonicClock clock, TimeSpan deadline)
    {
        if (call.IsCompleted)
            return call;
        var hedged = new HedgedCall(spare, sendCopy, clock, deadline);
        hedged._timer.Change(HedgeDelay, Timeout.InfiniteTimeSpan);
        _ = hedged.AwaitOriginalAsync(call);
        return hedged.Task;
    }

    private async Task AwaitOriginalAsync(Task<RedisResult> call)
    {
        try
        {
            var reply = await new ReplyAwaitable(call, onReader: true);
            TrySetResult(reply);
        }
        catch (Exception error)
        {
            // The caller handles the exception.
            TrySetException(error);
        }

        _timer.Dispose();
    }

    private async Task SendCopyAsync()
    {
        try
        {
            if (Task.IsCompleted || _clock.Now >= _deadline)
                return;

            if (_spare.ConnectedClient is not { } client)
                return;

            var reply = await new ReplyAwaitable(_sendCopy(client), onReader: true);
            TrySetResult(reply);
        }
        catch (Exception)
        {
            // Only a failure of the original call is reported.
        }
    }
}
