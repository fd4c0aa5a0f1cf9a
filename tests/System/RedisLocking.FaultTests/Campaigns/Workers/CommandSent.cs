using RedisLocking.FaultTests.Histories;

namespace RedisLocking.FaultTests.Campaigns.Workers;

/// <summary>Records that a command was sent to a process, so that the history shows the details of a fault.</summary>
internal sealed record CommandSent(TimeSpan At, string Process, string Command) : HistoryEvent(At, Process)
{
    protected override string Description => $"received command: {Command}";
}

/// <summary>Records that all calls for the probe locks with the specified prefix have completed.</summary>
internal sealed record Probed(TimeSpan At, string Process, string Prefix) : HistoryEvent(At, Process)
{
    protected override string Description => $"has probed {Prefix}*";
}
