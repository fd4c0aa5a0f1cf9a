using System.Collections.Concurrent;
using RedisLocking.Jobs;

namespace RedisLocking.Recipes.Tests.Background;

/// <summary>Records the occurrences for which a scheduled job has run.</summary>
public sealed class WrittenReports
{
    private readonly ConcurrentQueue<DateTimeOffset> _occurrences = new();

    public IReadOnlyList<DateTimeOffset> Occurrences => [.. _occurrences];

    public WriteFaults Faults { get; } = new();

    public Task WriteAsync(JobRun run, CancellationToken cancellationToken) => WriteAsync(run.Occurrence, cancellationToken);

    public Task WriteAsync(DateTimeOffset occurrence, CancellationToken cancellationToken) => Faults.RunAsync(() => RecordAsync(occurrence), cancellationToken);

    private Task RecordAsync(DateTimeOffset occurrence)
    {
        _occurrences.Enqueue(occurrence);
        return Task.CompletedTask;
    }
}
