using System.Globalization;
using Microsoft.Extensions.Logging;
using RedisLocking.Core.Locks.Flows;

namespace RedisLocking.Core.Locks.Deadlocks;

/// <summary>
/// Represents waits that block each other, assuming that each async flow still holds the leases that it acquired. The assumption can be
/// wrong, so the cycle might resolve without intervention.
/// </summary>
/// <param name="waits">
/// The waits, starting with the victim, which is the wait that is aborted to break the cycle. Each caller waits for a lock that the next one holds.
/// </param>
internal sealed class WaitCycle(WaitRecord[] waits)
{
    // How long a cycle can persist if none of its waits has a timeout.
    private static readonly TimeSpan DelayWithoutTimeout = TimeSpan.FromSeconds(30);

    // A process reports each of its waits four times within this period. An older report might be a delayed duplicate, or its process might
    // have crashed, so it doesn't justify aborting a victim.
    private static readonly TimeSpan MaxReportAge = TimeSpan.FromSeconds(1);

    public WaitRecord Victim => waits[0];

    public IReadOnlyList<WaitRecord> Waits => waits;

    /// <summary>Gets a value indicating whether the victim is aborted as late as possible.</summary>
    public bool IsLate => Array.TrueForAll(waits, wait => wait.Rule == VictimRule.Late);

    /// <summary>Gets the lock that the victim holds and that another caller in the cycle waits for.</summary>
    public LockName LockReleasedByVictim => waits[^1].Name;

    /// <summary>
    /// Gets the time at which the victim is aborted. That's the time at which the cycle formed if any wait uses <see cref="VictimRule.Quick"/>.
    /// </summary>
    public TimeSpan Due { get; } = GetDueTime(waits);

    /// <summary>Determines whether the victim must be aborted now, which also requires a recent report of every wait.</summary>
    public bool IsDue(TimeSpan now) => now >= Due && Array.TrueForAll(waits, wait => wait.Confirmed >= Due - MaxReportAge);

    /// <summary>Creates the exception for the victim.</summary>
    public LockDeadlockException ToException(TimeSpan now) => new(ToWaits(now));

    /// <summary>Converts the waits to their public representation.</summary>
    public LockWait[] ToWaits(TimeSpan now) => Array.ConvertAll(waits, wait => wait.ToWait(now));

    /// <summary>Logs a cycle whose victim isn't aborted yet.</summary>
    public void Log(ILogger logger, TimeSpan now)
    {
        // Each caller holds the lock that the previous caller waits for.
        var previousWaits = waits.Prepend(waits[^1]);
        var steps = previousWaits.Zip(waits, (previous, wait) => DescribeWait(wait, heldLock: previous.Name));
        logger.PossibleDeadlockDetected(string.Join("; ", steps), Victim.Name, Math.Max(0, (Due - now).TotalSeconds));
    }

    private static string DescribeWait(WaitRecord wait, LockName heldLock) => string.Create(
        CultureInfo.InvariantCulture, $"a caller in process {wait.ProcessId} on {wait.Machine} holds '{heldLock}' and waits for '{wait.Name}'");

    private static TimeSpan GetDueTime(WaitRecord[] waits)
    {
        var formedAt = waits.Max(wait => wait.Since);
        if (!Array.TrueForAll(waits, wait => wait.Rule == VictimRule.Late))
            return formedAt;

        return waits.Min(wait => wait.Due) ?? formedAt + DelayWithoutTimeout;
    }
}
