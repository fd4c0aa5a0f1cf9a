using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace RedisLocking.Core.Threads;

/// <summary>
/// Wraps the application's logger, which might be slow, block or throw. Entries from <see cref="TimeCritical"/> threads are queued. Other
/// entries are written synchronously, so that they include the caller's scopes.
/// </summary>
/// <remarks>A <em>time-critical</em> thread is one that application code must not delay, such as the thread that runs the library's timers.</remarks>
internal sealed partial class IsolatedLogger : ILogger
{
    private readonly ILogger _inner;
    private readonly TelemetryQueue _queue;

    public IsolatedLogger(ILogger? inner)
    {
        _inner = inner ?? NullLogger.Instance;
        _queue = new TelemetryQueue(count => LinesDropped(this, count));
    }

    /// <inheritdoc cref="TelemetryQueue.WaitUntilEmptyAsync"/>
    public Task FlushAsync() => _queue.WaitUntilEmptyAsync();

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => _inner.BeginScope(state);

    public bool IsEnabled(LogLevel logLevel)
    {
        try
        {
            // A log filter is also application code, so on a time-critical thread it's evaluated later by the queue.
            return _inner is not NullLogger && (TimeCritical.IsActive || _inner.IsEnabled(logLevel));
        }
        catch (Exception error)
        {
            ApplicationErrors.Report(error);
            return false;
        }
    }

    public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
    {
        try
        {
            if (TimeCritical.IsActive)
                LogLater(logLevel, eventId, state, exception, formatter);
            else
                _inner.Log(logLevel, eventId, state, exception, formatter);
        }
        catch (Exception error)
        {
            ApplicationErrors.Report(error);
        }
    }

    private void LogLater<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
    {
        _queue.Add(() =>
        {
            if (IsEnabled(logLevel))
                Log(logLevel, eventId, state, exception, formatter);
        });
    }

    [LoggerMessage(21, LogLevel.Warning, "{Count} log lines were dropped, because the logger did not keep up")]
    private static partial void LinesDropped(ILogger logger, long count);
}
