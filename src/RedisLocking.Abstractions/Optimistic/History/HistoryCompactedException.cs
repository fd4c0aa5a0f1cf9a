using System.Globalization;

namespace RedisLocking.Optimistic;

/// <summary>
/// The exception that is thrown when the history no longer contains the requested revision, or when the store has lost changes that the
/// reader has already seen.
/// </summary>
/// <remarks>
/// If <c>MaxVersions</c> or <c>MaxAgeOfDeleted</c> has removed states of an entry, only ranges that contain that entry are affected. However, if
/// more than 1,000 entries were trimmed after the revision that you read, all ranges are affected.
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
