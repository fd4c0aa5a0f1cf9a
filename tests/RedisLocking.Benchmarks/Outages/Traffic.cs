using System.Collections.Concurrent;
using System.Diagnostics;

namespace RedisLocking.Benchmarks.Outages;

/// <summary>Sends requests on a fixed schedule, regardless of how many are pending.</summary>
internal sealed class Traffic : IAsyncDisposable
{
    private static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(5);

    private readonly ConcurrentQueue<Arrival> _requests = new();
    private readonly PeriodicTimer _timer = new(Tick);
    private readonly Stopwatch _clock;
    private readonly Func<int, Task<bool>> _send;
    private readonly Task _sending;

    /// <summary>Starts sending requests.</summary>
    /// <param name="clock">The clock of the schedule, which has just started.</param>
    /// <param name="rate">The number of requests per second.</param>
    /// <param name="ramp">The time during which the rate increases linearly from zero.</param>
    /// <param name="send">Sends the request with the specified ID, and returns whether it succeeded.</param>
    /// <param name="count">The number of requests after which the traffic stops.</param>
    public Traffic(Stopwatch clock, int rate, TimeSpan ramp, Func<int, Task<bool>> send, int count = int.MaxValue)
    {
        _clock = clock;
        _send = send;
        _sending = RunAsync(rate, ramp, count);
    }

    public IEnumerable<Arrival> Requests => _requests;

    /// <summary>Gets a task that completes when the last request has been sent.</summary>
    public Task Sending => _sending;

    /// <summary>Stops sending, and waits until the pending requests complete or time out.</summary>
    public async Task StopAsync()
    {
        await DisposeAsync();
        await Task.WhenAll(_requests.Select(request => request.Completion));
    }

    public async ValueTask DisposeAsync()
    {
        _timer.Dispose();
        await _sending;
    }

    // During the ramp, rate * t² / (2 * ramp) requests are due by time t. Afterward, the schedule is half of the ramp behind the full rate.
    private static TimeSpan GetDueTime(int id, int rate, TimeSpan ramp)
    {
        var atFullRate = TimeSpan.FromSeconds((double)id / rate);
        return atFullRate < ramp / 2 ? ramp * Math.Sqrt(2 * atFullRate / ramp) : atFullRate + (ramp / 2);
    }

    private async Task RunAsync(int rate, TimeSpan ramp, int count)
    {
        var id = 1;
        while (id <= count && await _timer.WaitForNextTickAsync())
        {
            var now = _clock.Elapsed;
            for (; id <= count && GetDueTime(id, rate, ramp) <= now; id++)
            {
                var dueAt = GetDueTime(id, rate, ramp);
                var lag = _clock.Elapsed - dueAt;
                _requests.Enqueue(new Arrival(id, dueAt, lag, SendAsync(id, dueAt)));
            }
        }
    }

    private async Task<(bool, TimeSpan)> SendAsync(int id, TimeSpan dueAt)
    {
        var succeeded = await _send(id);
        return (succeeded, _clock.Elapsed - dueAt);
    }
}

/// <summary>Represents one request of the traffic.</summary>
/// <param name="Id">The position in the schedule, starting at 1.</param>
/// <param name="DueAt">The scheduled time, from which the latency is measured.</param>
/// <param name="Lag">How late the request was sent.</param>
/// <param name="Completion">The outcome.</param>
internal sealed record Arrival(int Id, TimeSpan DueAt, TimeSpan Lag, Task<(bool Succeeded, TimeSpan Latency)> Completion)
{
    public static readonly TimeSpan MaxLatency = TimeSpan.FromSeconds(1);

    /// <summary>Gets the latency. The request must have completed.</summary>
    public TimeSpan Latency => Completion.Result.Latency;

    public bool SucceededInTime => Completion is { IsCompletedSuccessfully: true, Result.Succeeded: true } && Latency <= MaxLatency;
}
