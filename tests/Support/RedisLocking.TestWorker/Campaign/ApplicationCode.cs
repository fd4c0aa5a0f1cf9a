using System.Diagnostics;
using System.Diagnostics.Metrics;
using Microsoft.Extensions.Logging;

namespace RedisLocking.TestWorker.Campaign;

/// <summary>
/// The code that an application plugs into the library: a logger, listeners for metrics and spans, and callbacks of <c>Lost</c>. A fault makes
/// it slow, blocks it or lets it throw. It is plugged in only for that fault, because the library takes other paths without listeners.
/// </summary>
internal sealed class ApplicationCode : ILoggerFactory, ILogger
{
    private const string Library = "RedisLocking";

    private volatile string[] _parts = [];
    private volatile Action? _fault;
    private TaskCompletionSource _unplugged = new();
    private MeterListener? _meters;
    private ActivityListener? _activities;

    public bool IsPlugged => _parts.Length > 0;

    /// <summary>Plugs in some of <c>logger</c>, <c>meters</c>, <c>activities</c> and <c>lost</c>.</summary>
    public void Plug(string[] parts)
    {
        (_parts, _unplugged) = (parts, new TaskCompletionSource());
        _meters = parts.Contains("meters") ? ListenToMeters() : null;
        _activities = parts.Contains("activities") ? ListenToActivities() : null;
    }

    /// <summary>From now on, each call blocks its thread for that long, but only until <see cref="Unplug"/>.</summary>
    public void Delay(TimeSpan delay)
    {
        var unplugged = _unplugged.Task;
        _fault = () => unplugged.Wait(delay);
    }

    /// <summary>From now on, each call throws.</summary>
    public void Throw() => _fault = () => throw new ApplicationCodeException();

    public void Unplug()
    {
        (_fault, _parts) = (null, []);
        _unplugged.TrySetResult();
        _meters?.Dispose();
        _activities?.Dispose();
    }

    public void OnLost() => Run("lost");

    public bool IsEnabled(LogLevel logLevel) => _parts.Contains("logger");

    public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) => Run("logger");

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public ILogger CreateLogger(string categoryName) => this;

    public void AddProvider(ILoggerProvider provider) => throw new NotSupportedException();

    public void Dispose() => Unplug();

    private void Run(string part)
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
        meters.SetMeasurementEventCallback<int>((_, _, _, _) => Run("meters"));
        meters.SetMeasurementEventCallback<long>((_, _, _, _) => Run("meters"));
        meters.SetMeasurementEventCallback<double>((_, _, _, _) => Run("meters"));
        meters.Start();
        return meters;
    }

    private ActivityListener ListenToActivities()
    {
        var activities = new ActivityListener
        {
            ShouldListenTo = source => source.Name == Library,
            Sample = (ref _) => ActivitySamplingResult.AllDataAndRecorded,
            ActivityStarted = _ => Run("activities"),
            ActivityStopped = _ => Run("activities"),
        };
        ActivitySource.AddActivityListener(activities);
        return activities;
    }
}

/// <summary>Thrown by <see cref="ApplicationCode"/>. It may reach the caller that acquires or releases.</summary>
internal sealed class ApplicationCodeException() : Exception("The application's code throws, as the campaign told it to.");
