using System.Globalization;

namespace RedisLocking.Simulation.Tests.World;

/// <summary>Provides virtual time and the queue of future events. Each event is one step of the simulation.</summary>
/// <param name="traces">Whether to record a trace. Tracing dominates the run time but doesn't affect random choices.</param>
internal sealed class Timeline(bool traces)
{
    /// <summary>The wall-clock time at the start of a run.</summary>
    public static readonly DateTimeOffset StartTime = DateTimeOffset.UnixEpoch.AddSeconds(1000);

    private readonly PriorityQueue<Action, (TimeSpan At, long Number)> _events = new();
    private readonly List<string> _lines = [];
    private long _scheduledCount;

    public TimeSpan Now { get; private set; }

    public IReadOnlyList<string> Lines => _lines;

    /// <summary>Gets a delegate that adds a line to the trace, or null if tracing is off, so that the line isn't formatted.</summary>
    public Action<string>? Trace => traces ? Write : null;

    /// <summary>Schedules an event. Events that are due at the same time run in the order in which they were scheduled.</summary>
    public void Schedule(TimeSpan delay, Action action)
    {
        var dueAt = delay > TimeSpan.Zero ? Now + delay : Now;
        _events.Enqueue(action, (dueAt, _scheduledCount));
        _scheduledCount++;
    }

    /// <summary>Runs the next event. Returns false if there is none.</summary>
    public bool Step()
    {
        if (!_events.TryDequeue(out var action, out var when))
            return false;
        Now = when.At;
        action();
        return true;
    }

    private void Write(string line) => _lines.Add(string.Create(CultureInfo.InvariantCulture, $"{Now.TotalMilliseconds,11:0.000} ms  {line}"));
}
