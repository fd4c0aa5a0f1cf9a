using System.Globalization;
using System.Text;

namespace RedisLocking;

/// <summary>
/// Several callers waited for each other's locks. This caller was chosen to give up, or its wait timed out in or behind their cycle.
/// It still holds its other locks. Release them, so that the others can continue, and then start again.
/// </summary>
public sealed class LockDeadlockException : LockConflictException
{
    /// <summary>Creates the exception for the victim.</summary>
    /// <param name="cycle">See <see cref="Cycle"/>.</param>
    /// <exception cref="ArgumentException"><paramref name="cycle"/> is empty.</exception>
    public LockDeadlockException(IReadOnlyList<LockWait> cycle)
        : base(Describe(cycle), cycle[0].Name)
        => (Cycle, IsVictim) = (cycle, true);

    /// <summary>Creates the exception for a wait that timed out in or behind a cycle.</summary>
    /// <param name="name">The lock that the caller waited for.</param>
    /// <param name="waited">How long the caller waited.</param>
    /// <param name="cycle">See <see cref="Cycle"/>.</param>
    /// <param name="retryAfter">See <see cref="LockConflictException.RetryAfter"/>.</param>
    /// <exception cref="ArgumentException"><paramref name="cycle"/> is empty.</exception>
    public LockDeadlockException(LockName name, TimeSpan waited, IReadOnlyList<LockWait> cycle, TimeSpan? retryAfter)
        : base(Describe(name, waited, cycle), name, retryAfter)
        => Cycle = cycle;

    /// <summary>True if the wait was ended to break the cycle. False if it lasted for its whole time, because the cycle kept its lock taken.</summary>
    public bool IsVictim { get; }

    /// <summary>
    /// The waits of the cycle, beginning with the victim's. Each waits for a lock that the next one holds, and the last
    /// for a lock that the first one holds.
    /// </summary>
    public IReadOnlyList<LockWait> Cycle { get; }

    private static string Describe(IReadOnlyList<LockWait> cycle)
    {
        ThrowIfEmpty(cycle);
        return Describe($"Deadlock: this caller holds lock '{cycle[^1].Name}' and waited for '{cycle[0].Name}'.", cycle.Zip(cycle.Skip(1)));
    }

    private static string Describe(LockName name, TimeSpan waited, IReadOnlyList<LockWait> cycle)
    {
        ThrowIfEmpty(cycle);
        var beginning = string.Create(CultureInfo.InvariantCulture, $"A deadlock kept lock '{name}' taken; waited {waited.TotalSeconds:0.###} s for it.");
        return Describe(beginning, cycle.Prepend(cycle[^1]).Zip(cycle));
    }

    private static string Describe(string beginning, IEnumerable<(LockWait Previous, LockWait Wait)> steps)
    {
        var text = new StringBuilder(beginning);
        foreach (var (previous, wait) in steps)
        {
            var caller = wait.Owner is { } owner ? $"Owner '{owner}'" : "A caller";
            text.Append(CultureInfo.InvariantCulture, $" {caller} in process {wait.ProcessId} on {wait.Machine} holds '{previous.Name}' and waits for '{wait.Name}'.");
        }

        return text.Append(" Release this caller's locks and start again.").ToString();
    }

    private static void ThrowIfEmpty(IReadOnlyList<LockWait> cycle)
    {
        ArgumentNullException.ThrowIfNull(cycle);
        if (cycle.Count == 0)
            throw new ArgumentException("A cycle has at least one wait.", nameof(cycle));
    }
}
