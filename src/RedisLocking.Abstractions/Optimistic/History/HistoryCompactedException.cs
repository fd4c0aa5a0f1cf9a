using System.Globalization;

namespace RedisLocking.Optimistic;

/// <summary>
/// The exception that is thrown when the history no longer contains the requested revision, or when the store has lost changes that the
/// reader has already seen.
/// </summary>
/// <remarks>
/// If the <c>MaxVersions</c> or <c>MaxAgeOfDeleted</c> limit has removed previous states of an entry, this exception is thrown only for key ranges
/// that contain that entry. However, if states of more than 1,000 entries were removed after the requested revision, it's thrown for all ranges.
/// </remarks>
public sealed class HistoryCompactedException : Exception
{
    /// <summary>Initializes a new instance of the <see cref="HistoryCompactedException"/> class.</summary>
    /// <param name="oldestRevision">See <see cref="OldestRevision"/>.</param>
    public HistoryCompactedException(long oldestRevision)
        : base(
            string.Create(
                CultureInfo.InvariantCulture, $"The history of these entries starts at revision {oldestRevision}. Earlier states are no longer retained."))
    {
        OldestRevision = oldestRevision;
    }

    /// <summary>Initializes a new instance of the <see cref="HistoryCompactedException"/> class with the specified message.</summary>
    /// <param name="oldestRevision">See <see cref="OldestRevision"/>.</param>
    /// <param name="message">A message that explains why the reader can't continue.</param>
    public HistoryCompactedException(long oldestRevision, string message)
        : base(message) => OldestRevision = oldestRevision;

    /// <summary>Gets the oldest revision at which the requested entries can be read, and after which all changes are retained.</summary>
    public long OldestRevision { get; }
}
