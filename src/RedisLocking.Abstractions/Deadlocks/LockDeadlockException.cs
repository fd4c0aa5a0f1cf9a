using System.Globalization;
using System.Text;

namespace RedisLocking;

/// <summary>
/// The exception that is thrown when a lock can't be acquired because callers wait for each other's locks in a cycle. Either this caller's wait
/// was aborted to break the cycle, which makes this caller the victim, or the wait timed out while the cycle blocked it. The caller still holds
/// its other locks. Release them so that the other callers can continue, and then retry the operation.
/// </summary>
/// <remarks>
/// If a wait of one second or less times out because of a cycle, it might throw the base class <c>LockConflictException</c> instead. In the
/// adapter for the DistributedLock library, a caller that isn't the victim gets <c>TimeoutException</c>.
/// </remarks>
public sealed class LockDeadlockException : LockConflictException
{
    /// <summary>Initializes a new instance of the <see cref="LockDeadlockException"/> class for the victim of a deadlock.</summary>
    /// <param name="cycle">The waits in the cycle, starting with the victim's.</param>
    /// <exception cref="ArgumentException"><paramref name="cycle"/> is empty.</exception>
    public LockDeadlockException(IReadOnlyList<LockWait> cycle)
        : base(DescribeVictim(cycle), cycle[0].Name)
    {
        Cycle = cycle;
        IsVictim = true;
    }

    /// <summary>
    /// Initializes a new instance of the <see cref="LockDeadlockException"/> class for a wait that timed out because a cycle blocked it,
    /// directly or indirectly.
    /// </summary>
    /// <param name="name">The lock that the caller waited for.</param>
    /// <param name="waited">How long the caller waited.</param>
    /// <param name="cycle">The waits in the cycle that blocked the caller.</param>
    /// <param name="retryAfter">The suggested delay before a retry, or null.</param>
    /// <exception cref="ArgumentException"><paramref name="cycle"/> is empty.</exception>
    public LockDeadlockException(LockName name, TimeSpan waited, IReadOnlyList<LockWait> cycle, TimeSpan? retryAfter)
        : base(DescribeTimeout(name, waited, cycle), name, retryAfter)
        => Cycle = cycle;

    /// <summary>
    /// Gets a value indicating whether the wait was aborted to break the cycle. If false, the wait timed out because the cycle prevented
    /// the release of the lock.
    /// </summary>
    public bool IsVictim { get; }

    /// <summary>
    /// Gets the waits in the cycle, starting with the victim's. Each caller waits for a lock that the next caller holds, and the last
    /// caller waits for a lock that the first caller holds.
    /// </summary>
    public IReadOnlyList<LockWait> Cycle { get; }

    private static string DescribeVictim(IReadOnlyList<LockWait> cycle)
    {
        ThrowIfEmpty(cycle);
        var introduction = $"Deadlock: this caller holds lock '{cycle[^1].Name}' and waited for '{cycle[0].Name}'.";
        var otherWaits = cycle.Zip(cycle.Skip(1));
        return FormatMessage(introduction, otherWaits);
    }

    private static string DescribeTimeout(LockName name, TimeSpan waited, IReadOnlyList<LockWait> cycle)
    {
        ThrowIfEmpty(cycle);
        var introduction = string.Create(
            CultureInfo.InvariantCulture, $"A deadlock prevented the release of lock '{name}'. The wait timed out after {waited.TotalSeconds:0.###} s.");
        var allWaits = cycle.Prepend(cycle[^1]).Zip(cycle);
        return FormatMessage(introduction, allWaits);
    }

    // Each wait is paired with the previous wait in the cycle, because a caller holds the lock that the previous caller waits for.
    private static string FormatMessage(string introduction, IEnumerable<(LockWait Previous, LockWait Wait)> steps)
    {
        var text = new StringBuilder(introduction);
        foreach (var (previous, wait) in steps)
        {
            var caller = wait.Owner is { } owner ? $"Owner '{owner}'" : "A caller";
            text.Append(
                CultureInfo.InvariantCulture, $" {caller} in process {wait.ProcessId} on {wait.Machine} holds '{previous.Name}' and waits for '{wait.Name}'.");
        }

        return text.Append(" Release this caller's locks and retry the operation.").ToString();
    }

    private static void ThrowIfEmpty(IReadOnlyList<LockWait> cycle)
    {
        ArgumentNullException.ThrowIfNull(cycle);
        if (cycle.Count == 0)
            throw new ArgumentException("The cycle must contain at least one wait.", nameof(cycle));
    }
}
