using System.Collections.Concurrent;
using System.Text.RegularExpressions;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using RedisLocking.Matrix.Tests.Cells;

namespace RedisLocking.Matrix.Tests.Applications;

internal sealed record LogLine(LogLevel Level, string Text);

/// <summary>Records what RedisLocking logs during startup. Later entries are ignored, because a handler might already have run unlocked.</summary>
internal sealed partial class StartupLog : ILoggerProvider, ILogger
{
    private readonly ConcurrentQueue<LogLine> _lines = new();
    private volatile bool _hasStarted;

    public void StopRecording() => _hasStarted = true;

    /// <summary>Gets the entries that mention the endpoint, or that mention its placeholder and no other endpoint.</summary>
    public IEnumerable<LogLine> FindEntries(EndpointCell endpoint) =>
        _lines.Where(line => Mentions(line, endpoint.Name) || (Mentions(line, endpoint.Placeholder) && !EndpointNameRegex().IsMatch(line.Text)));

    public ILogger CreateLogger(string categoryName) => categoryName.StartsWith("RedisLocking", StringComparison.Ordinal) ? this : NullLogger.Instance;

    public bool IsEnabled(LogLevel logLevel) => !_hasStarted && logLevel >= LogLevel.Information;

    public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
    {
        if (IsEnabled(logLevel))
            _lines.Enqueue(new(logLevel, formatter(state, exception)));
    }

    public IDisposable? BeginScope<TState>(TState state) where TState : notnull => null;

    public void Dispose() => StopRecording();

    private static bool Mentions(LogLine line, string name) => line.Text.Contains(name, StringComparison.OrdinalIgnoreCase);

    // Matches the names that the sampler assigns to endpoints, such as Item007.
    [GeneratedRegex(@"Item\d{3}", RegexOptions.IgnoreCase)]
    private static partial Regex EndpointNameRegex();
}
