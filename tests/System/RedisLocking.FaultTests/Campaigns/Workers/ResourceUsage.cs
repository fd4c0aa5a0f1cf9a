using RedisLocking.FaultTests.Histories;

namespace RedisLocking.FaultTests.Campaigns.Workers;

/// <summary>Records the resource usage of a process: thread pool threads, timers, and managed heap bytes.</summary>
internal sealed record ResourceUsage(TimeSpan At, string Process, int Threads, int Timers, long HeapBytes) : HistoryEvent(At, Process)
{
    protected override string Description => FormattableString.Invariant($"{Threads} threads, {Timers} timers, {HeapBytes / 1024.0 / 1024.0:0.0} MB");
}
