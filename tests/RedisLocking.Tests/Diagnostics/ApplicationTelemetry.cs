using System.Diagnostics.Metrics;
using Microsoft.Extensions.Logging;
using RedisLocking.TestSupport;

namespace RedisLocking.Tests.Diagnostics;

/// <summary>Simulates an application's logger and metrics listener. Both can be made to block or throw.</summary>
internal sealed class ApplicationTelemetry : ILoggerFactory, ILogger
{
    private readonly MeterListener _listener = new();

    // Every log call and measurement waits for this task, so a pending task blocks them and a faulted task makes them throw.
    private volatile Task _fault = Task.CompletedTask;
    private TaskCompletionSource _blocked = new();
    private int _activeCalls;

    public ApplicationTelemetry()
    {
        _listener.InstrumentPublished = (instrument, listener) =>
        {
            if (instrument.Meter.Scope == Measured)
                listener.EnableMeasurementEvents(instrument);
        };
        _listener.SetMeasurementEventCallback<long>((_, _, _, _) => ApplyFault());
        _listener.SetMeasurementEventCallback<int>((_, _, _, _) => ApplyFault());
        _listener.SetMeasurementEventCallback<double>((_, _, _, _) => ApplyFault());
        _listener.Start();
    }

    public Measurements Measured { get; } = new();

    public RecordedLog Logged { get; } = new(LogLevel.Information);

    /// <summary>Gets a value indicating whether a thread is currently inside the logger or the listener.</summary>
    public bool IsBusy => Volatile.Read(ref _activeCalls) > 0;

    public void Block()
    {
        _blocked = new TaskCompletionSource();
        _fault = _blocked.Task;
    }

    public void Unblock() => _blocked.TrySetResult();

    public void StartThrowing() => _fault = Task.FromException(new IOException("The disk is full."));

    public ILogger CreateLogger(string categoryName) => this;

    public void AddProvider(ILoggerProvider provider) => Logged.AddProvider(provider);

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public bool IsEnabled(LogLevel logLevel) => true;

    public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
    {
        ApplyFault();
        Logged.Log(logLevel, eventId, state, exception, formatter);
    }

    public void Dispose()
    {
        Unblock();
        _listener.Dispose();
        Measured.Dispose();
    }

    private void ApplyFault()
    {
        Interlocked.Increment(ref _activeCalls);
        try
        {
            _fault.GetAwaiter().GetResult();
        }
        finally
        {
            Interlocked.Decrement(ref _activeCalls);
        }
    }
}
