using RedisLocking.Core.Threads;
using RedisLocking.Timing;
using StackExchange.Redis;

namespace RedisLocking.Scripting;

/// <summary>
/// A call that a spare client repeats if it is not answered soon. The first answer counts. Running the script twice must have
/// the same effect as running it once.
/// </summary>
internal sealed class RepeatedCall : TaskCompletionSource<RedisResult>
{
    // Half of the shortest TTL. Longer than most round trips.
    private static readonly TimeSpan Soon = TimeSpan.FromMilliseconds(50);

    private readonly Func<Task<RedisResult>?> _repeat;
    private readonly MonotonicClock _clock;
    private readonly TimeSpan _deadline;
    private readonly ITimer _timer;

    private RepeatedCall(Func<Task<RedisResult>?> repeat, MonotonicClock clock, TimeSpan deadline)
    {
        (_repeat, _clock, _deadline) = (repeat, clock, deadline);
        _timer = ThreadTimer.Create(clock.Provider, static call => _ = ((RepeatedCall)call!).RepeatAsync(), this);
    }

    /// <param name="call">The call.</param>
    /// <param name="repeat">Repeats the call. Returns null if there is no connection.</param>
    /// <param name="clock">The clock.</param>
    /// <param name="deadline">The call is not repeated after this time.</param>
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
            // The first call reports the failure.
        }
    }
}
