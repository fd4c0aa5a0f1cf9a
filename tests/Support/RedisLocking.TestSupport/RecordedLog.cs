using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Testing;

namespace RedisLocking.TestSupport;

/// <summary>A logger factory, and a logger, that write to one <see cref="FakeLogCollector"/>.</summary>
public sealed class RecordedLog : FakeLogger, ILoggerFactory
{
    /// <summary>Initializes a log that records the entries at or above <paramref name="minLevel"/>.</summary>
    public RecordedLog(LogLevel minLevel)
        : base(FakeLogCollector.Create(new FakeLogCollectorOptions { CollectRecordsForDisabledLogLevels = false }))
    {
        for (var level = LogLevel.Trace; level < minLevel; level++)
            ControlLevel(level, enabled: false);
    }

    /// <summary>Gets the message of each entry, followed by its exception.</summary>
    public IReadOnlyList<string> Lines => [.. Collector.GetSnapshot().Select(Format)];

    /// <summary>Returns the number of <see cref="Lines"/> that contain <paramref name="text"/>.</summary>
    public int Count(string text) => Lines.Count(line => line.Contains(text, StringComparison.Ordinal));

    /// <summary>Returns the number of entries with the specified event ID.</summary>
    public int CountEvent(int id) => Collector.GetSnapshot().Count(entry => entry.Id.Id == id);

    /// <inheritdoc/>
    public ILogger CreateLogger(string categoryName) => this;

    /// <inheritdoc/>
    public void AddProvider(ILoggerProvider provider) => throw new NotSupportedException();

    /// <inheritdoc/>
    public void Dispose()
    {
        // The entries remain readable after the host has disposed its logger factory.
    }

    private static string Format(FakeLogRecord entry) => entry.Exception is null ? entry.Message : $"{entry.Message} {entry.Exception}";
}
