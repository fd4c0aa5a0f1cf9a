using RedisLocking.Core.Threads;
using RedisLocking.Timing;
using StackExchange.Redis;

namespace RedisLocking.Scripting;

/// <summary>
/// Represents a hedged call. If the reply is delayed, the call is also sent through a spare client, and the first reply is used.
/// The script must be idempotent.
/// </summary>
internal sealed class RepeatedCall : TaskCompletionSource<RedisResult>
{
    // Half of the minimum TTL, and longer than most round trips.
    private static readonly TimeSpan Soon = TimeSpan.FromMilliseconds(50);

    private readonly Func<Task<RedisResult>?> _repeat;
    private readonly MonotonicClock _clock;
    private readonly TimeSpan _deadline;
    private readonly ITimer _timer;

    private RepeatedCall(Func<Task<RedisResult>?> repeat, MonotonicClock clock, TimeSpan deadline)
    {
        _repeat = repeat;
        _clock = clock;
        _deadline = deadline;
        _timer = ThreadTimer.Create(clock.Provider, static call => _ = ((RepeatedCall)call!).RepeatAsync(), this);
    }

    /// <summary>Returns the first reply to the call or to its hedged copy.</summary>
    /// <param name="call">The original call.</param>
    /// <param name="repeat">Sends the copy, or returns null if there's no connection.</param>
    /// <param name="clock">The clock.</param>
    /// <param name="deadline">The time after which no copy is sent.</param>
    public static Task<RedisResult> AnswerAsync(Task<RedisResult> call, Func<Task<RedisResult>?> repeat, MonotonicClock clock, TimeSpan deadline)
    {
        if (call.IsCompleted)
            return call;
        var repeated = new RepeatedCall(repeat, clock, deadline);
        repeated._timer.Change(Soon, Timeout.InfiniteTimeSpan);
        _ = repeated.TakeAsync(call);
        return repeated.Task;
    }

    private async Task TakeAsync(Task<RedisResult> call)
    {
        try
        {
            TrySetResult(await new ReaderAwaitable(call));
        }
        catch (Exception error)
        {
            // The caller handles the exception.
            TrySetException(error);
        }

        _timer.Dispose();
    }

    private async Task RepeatAsync()
    {
        try
        {
            if (!Task.IsCompleted && _clock.Now < _deadline && _repeat() is { } again)
                TrySetResult(await new ReaderAwaitable(again));
        }
        catch (Exception)
        {
            // Only a failure of the original call is reported.
        }
    }
}
