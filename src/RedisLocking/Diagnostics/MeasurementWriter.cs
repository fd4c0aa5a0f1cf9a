using System.Diagnostics.Metrics;
using RedisLocking.Core.Threads;

namespace RedisLocking.Diagnostics;

/// <summary>
/// Passes measurements to the application's listeners, which might be slow, block or throw. A thread that must not be delayed (see
/// <see cref="TimeCritical"/>) therefore queues its measurements instead of calling the listeners. If the queue is full, histogram samples are dropped.
/// Counter increments are never dropped, because they're summed for each series while they wait.
/// </summary>
internal sealed class MeasurementWriter
{
    private readonly Lock _gate = new();
    private readonly TelemetryQueue _queue = new();
    private Dictionary<(Instrument<long> Counter, MeasurementTags Tags), long> _sums = [];

    /// <inheritdoc cref="TelemetryQueue.WaitUntilEmptyAsync"/>
    public Task FlushAsync() => _queue.WaitUntilEmptyAsync();

    public void Add(Instrument<long> counter, long count, MeasurementTags tags)
    {
        if (!counter.Enabled)
            return;
        if (TimeCritical.IsActive)
            AddLater(counter, count, tags);
        else
            Write(counter, count, tags);
    }

    public void Record<T>(Histogram<T> histogram, T value, MeasurementTags tags)
        where T : struct
    {
        if (!histogram.Enabled)
            return;
        if (TimeCritical.IsActive)
            RecordLater(histogram, value, tags);
        else
            Write(histogram, value, tags);
    }

    // This is a separate method, so that Record doesn't allocate the closure when it writes immediately.
    private void RecordLater<T>(Histogram<T> histogram, T value, MeasurementTags tags)
        where T : struct => _queue.Add(() => Write(histogram, value, tags));

    private void AddLater(Instrument<long> counter, long count, MeasurementTags tags)
    {
        lock (_gate)
        {
            // A single queued call writes all sums, so only the first count needs to queue it.
            if (_sums.Count == 0)
                _queue.Add(WriteSums, mayDrop: false);

            var series = (counter, tags);
            _sums[series] = _sums.GetValueOrDefault(series) + count;
        }
    }

    private void WriteSums()
    {
        Dictionary<(Instrument<long> Counter, MeasurementTags Tags), long> sums;
        lock (_gate)
        {
            sums = _sums;
            _sums = [];
        }

        foreach (var ((counter, tags), sum) in sums)
            Write(counter, sum, tags);
    }

    private static void Write<T>(Instrument<T> instrument, T value, MeasurementTags tags)
        where T : struct
    {
        // The names of unused tags are null, but the slice removes those tags.
        ReadOnlySpan<KeyValuePair<string, object?>> pairs = [new(tags.Name!, tags.Value), new(tags.SecondName!, tags.SecondValue)];
        pairs = pairs[..tags.Count];
        try
        {
            if (instrument is Counter<T> counter)
                counter.Add(value, pairs);
            else if (instrument is Histogram<T> histogram)
                histogram.Record(value, pairs);
            else
                ((UpDownCounter<T>)instrument).Add(value, pairs);
        }
        catch (Exception error)
        {
            ApplicationErrors.Report(error);
        }
    }
}
