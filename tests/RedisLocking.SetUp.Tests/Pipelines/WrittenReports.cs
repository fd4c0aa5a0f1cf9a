using System.Collections.Concurrent;

namespace RedisLocking.SetUp.Tests.Pipelines;

/// <summary>Records the occurrences for which a scheduled job has run.</summary>
public sealed class WrittenReports
{
    private readonly ConcurrentQueue<DateTimeOffset> _occurrences = new();

    public IReadOnlyList<DateTimeOffset> Occurrences => [.. _occurrences];

    public Task WriteAsync(DateTimeOffset occurrence, FencingToken token, CancellationToken cancellationToken)
    {
        _occurrences.Enqueue(occurrence);
        return Task.CompletedTask;
    }
}
