using Microsoft.Extensions.Logging;
using RedisLocking.Core.Threads;

namespace RedisLocking.Core.Logging;

/// <summary>
/// Summarizes the events that an outage causes for every call, so that the log doesn't grow with the traffic. In each interval, an event is logged once
/// for each cause, and its other entries are counted and logged at the Debug level. An interval without an entry is logged as the recovery.
/// </summary>
/// <remarks>Don't use this class for an entry that an operator might have to reconcile, such as a lost lease.</remarks>
internal sealed partial class OutageLog(TimeProvider? time = null) : IDisposable
{
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(10);

    private readonly TimeProvider _time = time ?? TimeProvider.System;
    private readonly Lock _gate = new();

    // The timer is null if a test has mocked the TimeProvider.
    private readonly Dictionary<EventKey, (RepeatedEvent Counts, ITimer? Timer)> _events = [];
    private bool _isDisposed;

    /// <summary>Returns the logger to use for one entry.</summary>
    /// <param name="logger">The logger that receives the entry and its summaries.</param>
    /// <param name="failure">The failure that the entry reports, if any. A lost lease or a lock type mismatch isn't an outage, and is always logged.</param>
    /// <param name="subject">A route or message type that must appear in each interval. The number of possible values must be small.</param>
    public ILogger For(ILogger logger, Exception? failure = null, string? subject = null) =>
        failure is LockLostException or LockUnavailableException { IsOtherKind: true } ? logger : new EntryLogger(this, logger, failure, subject);

    /// <summary>Logs the pending counts and stops the timers. Later entries aren't summarized.</summary>
    public void Dispose()
    {
        EventKey[] keys;
        lock (_gate)
        {
            _isDisposed = true;
            keys = [.. _events.Keys];
        }

        foreach (var key in keys)
            CompleteInterval(key);
    }

    private EntryDetail Count(EventKey key, string cause, string? subject)
    {
        lock (_gate)
        {
            if (_isDisposed)
                return EntryDetail.Full;

            if (!_events.TryGetValue(key, out var tracked))
            {
                tracked = (new RepeatedEvent(), StartTimer(key));
                _events.Add(key, tracked);
            }

            return tracked.Counts.Add(cause, subject);
        }
    }

    // The timer isn't periodic, because delayed callbacks could run back to back, and the empty interval between them would look like a recovery.
    private ITimer StartTimer(EventKey key)
    {
        // A summary must not inherit the log scopes of the first request.
        using (ExecutionContext.SuppressFlow())
            return _time.CreateTimer(_ => CompleteInterval(key), state: null, Interval, Timeout.InfiniteTimeSpan);
    }

    private void CompleteInterval(EventKey key)
    {
        // An injected clock can run all of its timers on one thread, where a slow logger would delay the loss of a lease.
        using var critical = TimeCritical.Enter();
        long suppressedCount;
        long totalCount;
        bool hasRecovered;
        lock (_gate)
        {
            if (!_events.TryGetValue(key, out var tracked))
                return;

            var (counts, timer) = tracked;
            suppressedCount = counts.SuppressedCount;
            totalCount = counts.TotalCount;
            hasRecovered = counts.IsIntervalEmpty && !_isDisposed;
            if (hasRecovered || _isDisposed)
            {
                _events.Remove(key);
                timer?.Dispose();
            }
            else
            {
                counts.StartInterval();
                timer?.Change(Interval, Timeout.InfiniteTimeSpan);
            }
        }

        try
        {
            if (suppressedCount > 0)
                EventRepeated(key.Logger, key.Level, key.Event.Id, key.Event.Name, suppressedCount, Interval.TotalSeconds);
            else if (hasRecovered && totalCount > 1)
                EventStopped(key.Logger, key.Event.Id, key.Event.Name, totalCount, Interval.TotalSeconds);
        }
        catch (Exception error)
        {
            // An exception from the application's logger would terminate the process on a timer thread.
            ApplicationErrors.Report(error);
        }
    }

    [LoggerMessage(
        EventId = 90,
        Message = "Event {RepeatedEventId} ({RepeatedEventName}) occurred {Count} more times in the last {Seconds} s. "
            + "To log every occurrence, enable the Debug level")]
    private static partial void EventRepeated(ILogger logger, LogLevel level, int repeatedEventId, string? repeatedEventName, long count, double seconds);

    [LoggerMessage(
        91, LogLevel.Information, "Event {RepeatedEventId} ({RepeatedEventName}) has stopped after {Count} occurrences, with none in the last {Seconds} s")]
    private static partial void EventStopped(ILogger logger, int repeatedEventId, string? repeatedEventName, long count, double seconds);

    private readonly record struct EventKey(ILogger Logger, EventId Event, LogLevel Level);

    private sealed class EntryLogger(OutageLog owner, ILogger inner, Exception? failure, string? subject) : ILogger
    {
        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => inner.BeginScope(state);

        public bool IsEnabled(LogLevel logLevel) => inner.IsEnabled(logLevel);

        public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
        {
            var cause = failure is null ? "" : FailureCause.Identify(failure);
            var detail = owner.Count(new EventKey(inner, eventId, logLevel), cause, subject);
            if (detail is EntryDetail.Full)
                inner.Log(logLevel, eventId, state, exception, formatter);
            else if (detail is EntryDetail.WithoutException)
                inner.Log(logLevel, eventId, state, exception: null, formatter);
            else if (inner.IsEnabled(LogLevel.Debug))
                inner.Log(LogLevel.Debug, eventId, state, exception, formatter);
        }
    }
}
