using Microsoft.Extensions.Logging;

namespace RedisLocking.MediatR.Tests;

/// <summary>A logger factory that records each entry with its category, level, event ID, and exception type.</summary>
internal sealed class ListLoggerFactory(List<string> lines) : ILoggerFactory
{
    public ILogger CreateLogger(string categoryName) => new ListLogger(categoryName, lines);

    public void AddProvider(ILoggerProvider provider) => throw new NotSupportedException();

    public void Dispose()
    {
        // There's nothing to release.
    }

    private sealed class ListLogger(string category, List<string> lines) : ILogger
    {
        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
        {
            var exceptionSuffix = exception is null ? "" : $" ({exception.GetType().Name})";
            lines.Add($"{category} {logLevel} {eventId.Id}: {formatter(state, exception)}{exceptionSuffix}");
        }
    }
}
