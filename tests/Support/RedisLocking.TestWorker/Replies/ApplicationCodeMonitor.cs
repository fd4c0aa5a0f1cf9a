using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using Microsoft.Extensions.Logging;

namespace RedisLocking.TestWorker.Replies;

/// <summary>
/// Acts as the application's logger and metrics listener. It records every warning, and all application code that runs on one of the library's
/// threads, where it could delay renewals.
/// </summary>
internal sealed class ApplicationCodeMonitor : ILoggerFactory, ILogger
{
    private readonly Thread _mainThread = Thread.CurrentThread;
    private readonly MeterListener _listener = new();
    private readonly ConcurrentQueue<string> _problems = new();

    public ApplicationCodeMonitor()
    {
        _listener.InstrumentPublished = (instrument, listener) =>
        {
            if (instrument.Meter.Name.StartsWith("RedisLocking", StringComparison.Ordinal))
                listener.EnableMeasurementEvents(instrument);
        };
        _listener.SetMeasurementEventCallback<int>((instrument, _, _, _) => CheckThread(instrument.Name));
        _listener.SetMeasurementEventCallback<long>((instrument, _, _, _) => CheckThread(instrument.Name));
        _listener.SetMeasurementEventCallback<double>((instrument, _, _, _) => CheckThread(instrument.Name));
        _listener.Start();
    }

    public IEnumerable<string> Problems => _problems.Distinct();

    public void CheckThread(string code)
    {
        var thread = Thread.CurrentThread;
        if (!thread.IsThreadPoolThread && thread != _mainThread)
            _problems.Enqueue($"{code} ran on the thread '{thread.Name}'");
    }

    public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
    {
        CheckThread($"the logger for {eventId}");
        if (logLevel >= LogLevel.Warning)
            _problems.Enqueue(formatter(state, exception));
    }

    public bool IsEnabled(LogLevel logLevel) => true;

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public ILogger CreateLogger(string categoryName) => this;

    public void AddProvider(ILoggerProvider provider) => throw new NotSupportedException();

    public void Dispose() => _listener.Dispose();
}
