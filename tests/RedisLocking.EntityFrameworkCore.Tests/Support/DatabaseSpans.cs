using System.Collections.Concurrent;
using System.Diagnostics;

namespace RedisLocking.EntityFrameworkCore.Tests.Support;

/// <summary>Records the completed spans of Npgsql in the async flow that creates the instance, so that concurrent tests aren't traced.</summary>
internal sealed class DatabaseSpans : IDisposable
{
    private static readonly AsyncLocal<DatabaseSpans?> Current = new();

    private readonly ConcurrentQueue<Activity> _spans = [];
    private readonly ActivityListener _listener;

    public DatabaseSpans()
    {
        Current.Value = this;
        _listener = new ActivityListener
        {
            ShouldListenTo = source => source.Name == "Npgsql",
            Sample = (ref _) => Current.Value == this ? ActivitySamplingResult.AllDataAndRecorded : ActivitySamplingResult.None,
            ActivityStopped = OnStopped,
        };
        ActivitySource.AddActivityListener(_listener);
    }

    public IEnumerable<Activity> Failed => _spans.Where(span => span.Status == ActivityStatusCode.Error);

    public int CountStartingWith(string sql) =>
        _spans.Count(span => span.GetTagItem("db.query.text") is string text && text.StartsWith(sql, StringComparison.Ordinal));

    public void Dispose() => _listener.Dispose();

    private void OnStopped(Activity span)
    {
        if (Current.Value == this)
            _spans.Enqueue(span);
    }
}
