using System.Globalization;

namespace RedisLocking.Simulation.Tests.World;

/// <summary>Virtual time, and everything that will happen. Each event is one step of the simulation.</summary>
/// <param name="traces">Whether to keep a trace. It takes most of the time, and changes no choice.</param>
internal sealed class Timeline(bool traces)
{
    /// <summary>The wall clock at the beginning of a run.</summary>
    public static readonly DateTimeOffset Beginning = DateTimeOffset.UnixEpoch.AddSeconds(1000);

    private readonly PriorityQueue<Action, (TimeSpan At, long Number)> _events = new();
    private readonly List<string> _lines = [];
    private long _added;

    public TimeSpan Now { get; private set; }

    public IReadOnlyList<string> Lines => _lines;

    /// <summary>Adds a line to the trace. Null without a trace, so that the line is not even formatted.</summary>
    public Action<string>? Trace => traces ? Write : null;

    public void After(TimeSpan delay, Action action) => _events.Enqueue(action, (delay > TimeSpan.Zero ? Now + delay : Now, _added++));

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
