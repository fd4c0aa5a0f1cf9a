namespace RedisLocking.Server.Diagnostics;

/// <summary>
/// Limits the events that each identify a different cleanup or client, and reports the number of suppressed messages. During an outage or overload,
/// these messages would flood the log and, because the console logger blocks when its queue is full, slow down the service.
/// </summary>
internal sealed class ThrottledLogger(ILogger inner, TimeProvider time) : ILogger
{
    /// <summary>The maximum number of messages with the same event ID in one <see cref="Interval"/>.</summary>
    public const int MaxMessages = 20;

    public static readonly TimeSpan Interval = TimeSpan.FromMinutes(1);

    private readonly Lock _gate = new();
    private readonly Dictionary<int, long> _counts = [];

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => inner.BeginScope(state);

    public bool IsEnabled(LogLevel logLevel) => inner.IsEnabled(logLevel);

    public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
    {
        long count;
        lock (_gate)
        {
            count = _counts.GetValueOrDefault(eventId.Id) + 1;
            _counts[eventId.Id] = count;
        }

        // The first message with this event ID starts an interval, which elapses in the background.
        if (count == 1)
            _ = ResetAfterIntervalAsync(eventId.Id, logLevel);
        if (count <= MaxMessages)
            inner.Log(logLevel, eventId, state, exception, formatter);
    }

    private async Task ResetAfterIntervalAsync(int eventId, LogLevel level)
    {
        await Task.Delay(Interval, time);
        long count;
        lock (_gate)
            _counts.Remove(eventId, out count);
        if (count > MaxMessages)
            inner.MessagesSuppressed(level, count - MaxMessages, eventId);
    }
}
