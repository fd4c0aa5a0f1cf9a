namespace RedisLocking.Simulation.Tests.World;

/// <summary>Represents a period in which the replies and messages of a process wait for a thread. Unlike in a pause, its timers keep running.</summary>
/// <param name="Start">The start of the period.</param>
/// <param name="End">The time at which the process has caught up.</param>
/// <param name="Delay">How long each reply waits, unless the period ends first.</param>
internal sealed record Overload(TimeSpan Start, TimeSpan End, TimeSpan Delay)
{
    public static readonly TimeSpan MaxDuration = TimeSpan.FromSeconds(10);

    public static Overload None { get; } = new(TimeSpan.Zero, TimeSpan.Zero, TimeSpan.Zero);

    public static Overload Choose(Dice dice, TimeSpan operationDeadline)
    {
        var start = dice.OneOf(TimeSpan.Zero, dice.NextLogUniform(TimeSpan.FromMilliseconds(1), TimeSpan.FromSeconds(2)));
        return new Overload(start, start + dice.UpTo(MaxDuration), dice.NextLogUniform(operationDeadline / 4, MaxDuration));
    }

    /// <summary>Returns how long a reply that arrives at the specified time waits for a thread.</summary>
    public TimeSpan GetDelay(TimeSpan arrival) => arrival < Start ? TimeSpan.Zero : GetOverlap(arrival, arrival + Delay);

    /// <summary>Returns for how much of the specified interval the process is overloaded.</summary>
    public TimeSpan GetOverlap(TimeSpan from, TimeSpan to)
    {
        var ticks = Math.Min(to.Ticks, End.Ticks) - Math.Max(from.Ticks, Start.Ticks);
        return TimeSpan.FromTicks(Math.Max(ticks, 0));
    }
}
