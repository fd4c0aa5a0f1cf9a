using System.Globalization;
using System.Text;

namespace RedisLocking;

/// <summary>
/// Several callers waited for each other's locks, and this caller was chosen to give up. It still holds its other locks.
/// Release them, so that the others can continue, and then start again.
/// </summary>
public sealed class LockDeadlockException : LockConflictException
{
    /// <summary>Creates the exception.</summary>
    /// <param name="cycle">See <see cref="Cycle"/>.</param>
    /// <exception cref="ArgumentException"><paramref name="cycle"/> is empty.</exception>
    public LockDeadlockException(IReadOnlyList<LockWait> cycle)
        : base(Describe(cycle), cycle[0].Name)
        => Cycle = cycle;

    /// <summary>
    /// The waits of the cycle, beginning with this caller's. Each waits for a lock that the next one holds, and the last
    /// for a lock that the first one holds.
    /// </summary>
    public IReadOnlyList<LockWait> Cycle { get; }

    private static string Describe(IReadOnlyList<LockWait> cycle)
    {
        ArgumentNullException.ThrowIfNull(cycle);
        if (cycle.Count == 0)
            throw new ArgumentException("A cycle has at least one wait.", nameof(cycle));

        var text = new StringBuilder($"Deadlock: this caller holds lock '{cycle[^1].Name}' and waited for '{cycle[0].Name}'.");
        foreach (var (previous, wait) in cycle.Zip(cycle.Skip(1)))
        {
            var caller = wait.Owner is { } owner ? $"Owner '{owner}'" : "A caller";
            text.Append(CultureInfo.InvariantCulture, $" {caller} in process {wait.ProcessId} on {wait.Machine} holds '{previous.Name}' and waits for '{wait.Name}'.");
        }

        return text.Append(" Release this caller's locks and start again.").ToString();
    }
}
