using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace RedisLocking.EntityFrameworkCore.Tests.Oracle;

/// <summary>Collects the event IDs of the library's warnings.</summary>
internal sealed class WarningLog : ILoggerFactory, ILogger
{
    private readonly ConcurrentQueue<int> _ids = [];

    public IReadOnlyCollection<int> Ids => _ids;

    public ILogger CreateLogger(string categoryName) =>
        categoryName.StartsWith("RedisLocking", StringComparison.Ordinal) ? this : NullLogger.Instance;

    public void AddProvider(ILoggerProvider provider) => throw new NotSupportedException();

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Warning;

    public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
    {
        if (IsEnabled(logLevel))
            _ids.Enqueue(eventId.Id);
    }

    public void Dispose()
    {
        // Nothing is open.
    }
}
