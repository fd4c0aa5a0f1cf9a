using RedisLocking.FaultTests.Histories;

namespace RedisLocking.FaultTests.Campaigns.Workers;

/// <summary>A command was sent to a process. It shows the details of a fault in the history.</summary>
internal sealed record Told(TimeSpan At, string Process, string Command) : HistoryEvent(At, Process)
{
    protected override string Says => $"is told: {Command}";
}

/// <summary>The answer to a command that takes locks with this prefix: all its calls have ended.</summary>
internal sealed record Probed(TimeSpan At, string Process, string Prefix) : HistoryEvent(At, Process)
{
    protected override string Says => $"has probed {Prefix}*";
}
