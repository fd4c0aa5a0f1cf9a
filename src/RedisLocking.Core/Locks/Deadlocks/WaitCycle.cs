using System.Globalization;
using Microsoft.Extensions.Logging;
using RedisLocking.Core.Locks.Flows;

namespace RedisLocking.Core.Locks.Deadlocks;

/// <summary>Waits that block each other, if each flow still has the leases that it has acquired. That is a guess, so the cycle may end by itself.</summary>
/// <param name="waits">The victim first. Each waits for a lock that the next one holds.</param>
internal sealed class WaitCycle(WaitRecord[] waits)
{
    private static readonly TimeSpan WithoutLimit = TimeSpan.FromSeconds(30);

    // Reports are refreshed four times in this time. An older one may be a late copy, or its process may have died.
    private static readonly TimeSpan MaxReportAge = TimeSpan.FromSeconds(1);

    public WaitRecord Victim => waits[0];

    public IReadOnlyList<WaitRecord> Waits => waits;

    /// <summary>Whether the cycle gets as much time as possible to end by itself.</summary>
    public bool IsLate => Array.TrueForAll(waits, wait => wait.Rule == VictimRule.Late);

    /// <summary>The victim's lock that another wait of the cycle wants.</summary>
    public LockName FreedByVictim => waits[^1].Name;

    /// <summary>When the victim's wait is ended. The second release does not report its limits, so its waits get a quick victim too.</summary>
    public TimeSpan Due { get; } = Array.TrueForAll(waits, wait => wait.Rule == VictimRule.Late)
        ? waits.Min(wait => wait.Due) ?? waits.Max(wait => wait.Since) + WithoutLimit
        : waits.Max(wait => wait.Since);

    public bool IsDue(TimeSpan now) => now >= Due && Array.TrueForAll(waits, wait => wait.Confirmed >= Due - MaxReportAge);

    /// <summary>The exception for the victim.</summary>
    public LockDeadlockException ToException(TimeSpan now) => new(ToWaits(now));

    /// <summary>The waits as users see them.</summary>
    public LockWait[] ToWaits(TimeSpan now) => Array.ConvertAll(waits, wait => wait.ToWait(now));

    /// <summary>Logs a cycle that is not due yet.</summary>
    public void Log(ILogger logger, TimeSpan now)
    {
        var steps = waits.Prepend(waits[^1]).Zip(waits, (previous, wait) => string.Create(
            CultureInfo.InvariantCulture, $"a caller in process {wait.ProcessId} on {wait.Machine} holds '{previous.Name}' and waits for '{wait.Name}'"));
        logger.CycleFound(string.Join("; ", steps), Victim.Name, Math.Max(0, (Due - now).TotalSeconds));
    }
}
