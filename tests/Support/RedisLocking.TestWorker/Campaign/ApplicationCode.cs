using System.Diagnostics;
using System.Diagnostics.Metrics;
using Microsoft.Extensions.Logging;

namespace RedisLocking.TestWorker.Campaign;

/// <summary>
/// Simulates application code that the library calls: a logger, metric and activity listeners, and <c>Lost</c> callbacks. A fault makes this code
/// slow, block, or throw. The code is attached only during that fault, because the library uses different code paths without listeners.
/// </summary>
internal sealed class ApplicationCode : ILoggerFactory, ILogger
{
    private const string Library = "RedisLocking";

    private volatile string[] _parts = [];
    private volatile Action? _fault;
    private TaskCompletionSource _detached = new();
    private MeterListener? _meters;
    private ActivityListener? _activities;

    public bool IsAttached => _parts.Length > 0;

    /// <summary>Attaches the specified parts: <c>logger</c>, <c>meters</c>, <c>activities</c>, or <c>lost</c>.</summary>
    public void Attach(string[] parts)
    {
        _parts = parts;
        _detached = new TaskCompletionSource();
        _meters = parts.Contains("meters") ? ListenToMeters() : null;
        _activities = parts.Contains("activities") ? ListenToActivities() : null;
    }

    /// <summary>Makes each subsequent call block for the specified time, or until <see cref="Detach"/> is called.</summary>
    public void Delay(TimeSpan delay)
    {
        var detached = _detached.Task;
        _fault = () => detached.Wait(delay);
    }

    /// <summary>Makes each subsequent call throw.</summary>
    public void Throw() => _fault = () => throw new ApplicationCodeException();

    public void Detach()
    {
        _fault = null;
        _parts = [];
        _detached.TrySetResult();
        _meters?.Dispose();
        _activities?.Dispose();
    }

    public void OnLost() => InjectFault("lost");

    public bool IsEnabled(LogLevel logLevel) => _parts.Contains("logger");

    public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
        InjectFault("logger");

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public ILogger CreateLogger(string categoryName) => this;

    public void AddProvider(ILoggerProvider provider) => throw new NotSupportedException();

    public void Dispose() => Detach();

    private void InjectFault(string part)
    {
        if (_parts.Contains(part))
            _fault?.Invoke();
    }

    private MeterListener ListenToMeters()
    {
        var meters = new MeterListener
        {
            InstrumentPublished = (instrument, listener) =>
            {
                if (instrument.Meter.Name == Library)
                    listener.EnableMeasurementEvents(instrument);
            },
        };
        meters.SetMeasurementEventCallback<int>((_, _, _, _) => InjectFault("meters"));
        meters.SetMeasurementEventCallback<long>((_, _, _, _) => InjectFault("meters"));
        meters.SetMeasurementEventCallback<double>((_, _, _, _) => InjectFault("meters"));
        meters.Start();
        return meters;
    }

    private ActivityListener ListenToActivities()
    {
        var activities = new ActivityListener
        {
            ShouldListenTo = source => source.Name == Library,
            Sample = (ref _) => ActivitySamplingResult.AllDataAndRecorded,
            ActivityStarted = _ => InjectFault("activities"),
            ActivityStopped = _ => InjectFault("activities"),
        };
        ActivitySource.AddActivityListener(activities);
        return activities;
    }
}

/// <summary>The exception that <see cref="ApplicationCode"/> throws. It can propagate to a caller that acquires or releases a lock.</summary>
internal sealed class ApplicationCodeException() : Exception("Simulated failure in application code.");
