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
    private readonly ITimer _timer;

    private RepeatedCall(TimeProvider time, Func<Task<RedisResult>?> repeat)
    {
        _repeat = repeat;
        _timer = ThreadTimer.Create(time, static call => _ = ((RepeatedCall)call!).RepeatAsync(), this);
    }

    /// <param name="call">The call.</param>
    /// <param name="repeat">Repeats the call. Returns null if there is no connection, or no time.</param>
    /// <param name="time">The clock.</param>
    public static Task<RedisResult> AnswerAsync(Task<RedisResult> call, Func<Task<RedisResult>?> repeat, TimeProvider time)
    {
        if (call.IsCompleted)
            return call;
        var repeated = new RepeatedCall(time, repeat);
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
            if (!Task.IsCompleted && _repeat() is { } again)
                TrySetResult(await new ReaderAwaitable(again));
        }
        catch (Exception)
        {
            // The first call reports the failure.
        }
    }
}
