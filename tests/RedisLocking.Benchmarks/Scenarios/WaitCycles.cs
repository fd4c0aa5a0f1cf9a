using System.Diagnostics;
using RedisLocking.Benchmarks.Workers;

namespace RedisLocking.Benchmarks.Scenarios;

/// <summary>Represents the deadlocks in a turn, found by replaying the waits that the workers recorded.</summary>
/// <param name="Durations">For each cycle, the time from the start of its last wait until one of its waits completed.</param>
/// <param name="CyclesWithoutOneVictim">The number of cycles that didn't have exactly one victim.</param>
/// <param name="VictimsOutsideCycles">The number of interrupted waits that were never part of a cycle.</param>
internal sealed record WaitCycles(IReadOnlyList<TimeSpan> Durations, int CyclesWithoutOneVictim, int VictimsOutsideCycles)
{
    public static WaitCycles Find(IReadOnlyList<RecordedWait> waits)
    {
        var durations = new List<TimeSpan>();
        var waitByHeldLock = new Dictionary<int, RecordedWait>();
        var cycleIndexByVictim = new Dictionary<RecordedWait, int>();
        foreach (var wait in waits.OrderBy(wait => wait.From))
        {
            if (wait.Held is not { } held)
                continue;
            if (waitByHeldLock.TryGetValue(held, out var previous) && previous.Until > wait.From)
                throw new InvalidOperationException($"Two workers held lock {held} at the same time.");
            waitByHeldLock[held] = wait;
            if (FindCycleClosedBy(wait, waitByHeldLock) is not { } cycle)
                continue;

            // A wait can survive one cycle and become part of another. A victim is attributed to its last cycle.
            foreach (var victim in cycle.Where(IsVictim))
                cycleIndexByVictim[victim] = durations.Count;
            durations.Add(Stopwatch.GetElapsedTime(wait.From, cycle.Min(member => member.Until)));
        }

        var victimsPerCycle = cycleIndexByVictim.Values.CountBy(cycleIndex => cycleIndex);
        var cyclesWithOneVictim = victimsPerCycle.Count(victims => victims.Value == 1);
        var victimsOutsideCycles = waits.Count(IsVictim) - cycleIndexByVictim.Count;
        return new WaitCycles(durations, durations.Count - cyclesWithOneVictim, victimsOutsideCycles);
    }

    private static bool IsVictim(RecordedWait wait) => wait.Outcome == WaitOutcome.Interrupted;

    // Follows each wanted lock to the wait of its holder, as long as that wait was still pending when the newest one started.
    private static List<RecordedWait>? FindCycleClosedBy(RecordedWait newest, Dictionary<int, RecordedWait> waitByHeldLock)
    {
        List<RecordedWait> path = [newest];
        while (waitByHeldLock.TryGetValue(path[^1].Wanted, out var next) && next.Until > newest.From)
        {
            // If the path loops back to a different wait, it has only reached an older cycle.
            if (path.Contains(next))
                return next == newest ? path : null;
            path.Add(next);
        }

        return null;
    }
}
