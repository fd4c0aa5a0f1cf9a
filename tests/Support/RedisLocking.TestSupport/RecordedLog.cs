using Microsoft.Extensions.Logging;

namespace RedisLocking.TestSupport;

/// <summary>A log that keeps its lines from a level on, with the texts of their exceptions.</summary>
/// <param name="from">The lowest level.</param>
public sealed class RecordedLog(LogLevel from) : ILoggerFactory, ILogger
{
    private readonly List<(int EventId, string Text)> _lines = [];

    public IReadOnlyList<string> Lines
    {
        get
        {
            lock (_lines)
                return [.. _lines.Select(line => line.Text)];
        }
    }

    public int Count(string what) => Lines.Count(line => line.Contains(what, StringComparison.Ordinal));

    public int CountEvent(int id)
    {
        lock (_lines)
            return _lines.Count(line => line.EventId == id);
    }

    public ILogger CreateLogger(string categoryName) => this;

    public void AddProvider(ILoggerProvider provider) => throw new NotSupportedException();

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public bool IsEnabled(LogLevel logLevel) => logLevel >= from;

    public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
    {
        if (!IsEnabled(logLevel))
            return;
        lock (_lines)
            _lines.Add((eventId.Id, exception is null ? formatter(state, exception) : $"{formatter(state, exception)} {exception}"));
    }

    public void Dispose()
    {
        // Nothing is open.
    }
}
