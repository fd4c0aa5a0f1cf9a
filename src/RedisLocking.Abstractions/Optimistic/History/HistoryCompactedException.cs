using System.Globalization;

namespace RedisLocking.Optimistic;

/// <summary>The history does not go back to the requested revision, or the store has lost changes that the reader has seen.</summary>
public sealed class HistoryCompactedException : Exception
{
    /// <summary>Creates the exception.</summary>
    /// <param name="oldestRevision">See <see cref="OldestRevision"/>.</param>
    public HistoryCompactedException(long oldestRevision)
        : base(string.Create(CultureInfo.InvariantCulture, $"The history of these entries begins with revision {oldestRevision}. Earlier states are no longer kept.")) => OldestRevision = oldestRevision;

    /// <summary>Creates the exception with a message of its own.</summary>
    /// <param name="oldestRevision">See <see cref="OldestRevision"/>.</param>
    /// <param name="message">Why the reader cannot go on.</param>
    public HistoryCompactedException(long oldestRevision, string message)
        : base(message) => OldestRevision = oldestRevision;

    /// <summary>The oldest revision at which the requested entries can be read, and after which all changes are kept.</summary>
    public long OldestRevision { get; }
}
