using System.Globalization;
using RedisLocking.Names;

namespace RedisLocking.Optimistic;

/// <summary>The exception that is thrown when an entry isn't in the expected state because another caller changed it. Nothing was written.</summary>
public sealed class VersionConflictException : Exception
{
    private const int MaxDescribedConflicts = 5;

    /// <summary>Initializes a new instance of the <see cref="VersionConflictException"/> class.</summary>
    /// <param name="conflicts">See <see cref="Conflicts"/>. At least one is required.</param>
    public VersionConflictException(IReadOnlyList<VersionConflict> conflicts)
        : base(CreateMessage(conflicts)) => Conflicts = conflicts;

    /// <summary>Gets all entries that did not have the expected state.</summary>
    public IReadOnlyList<VersionConflict> Conflicts { get; }

    /// <summary>Gets the key of the first conflict.</summary>
    public string Key => Conflicts[0].Key;

    /// <summary>Gets the current entry of the first conflict, or null if it does not exist.</summary>
    public StoredEntry? Current => Conflicts[0].Current;

    private static string CreateMessage(IReadOnlyList<VersionConflict> conflicts)
    {
        ArgumentNullException.ThrowIfNull(conflicts);
        if (conflicts.Count == 0)
            throw new ArgumentException("At least one conflict is required.", nameof(conflicts));
        var omittedCount = conflicts.Count - MaxDescribedConflicts;
        var omitted = omittedCount > 0 ? string.Create(CultureInfo.InvariantCulture, $" Additional conflicts: {omittedCount}.") : "";
        return string.Join(' ', conflicts.Take(MaxDescribedConflicts).Select(Describe)) + omitted + " Nothing was written.";
    }

    private static string Describe(VersionConflict conflict)
    {
        var prefix = conflict.IsGroup ? "the group " : "";
        var actual = conflict.Current is { } current ? $"version {current.Version}" : "no entry";
        var changedMember = conflict.ChangedMember is { } member ? $" The member '{Printable.Escape(member)}' was changed last." : "";
        return string.Create(
            CultureInfo.InvariantCulture, $"Expected {conflict.Expected} for {prefix}'{Printable.Escape(conflict.Key)}', but found {actual}.{changedMember}");
    }
}

/// <summary>Represents an entry that did not have the expected state.</summary>
/// <param name="Key">The key of the entry, or the name of the group.</param>
/// <param name="Expected">The expected state.</param>
/// <param name="Current">The entry at the time of the conflict, or null if it didn't exist.</param>
public sealed record VersionConflict(string Key, Expected Expected, StoredEntry? Current)
{
    /// <summary>
    /// Gets a value indicating whether the key is the name of a group. <see cref="Current"/> then has the version of the group, and no
    /// value.
    /// </summary>
    public bool IsGroup { get; init; }

    /// <summary>
    /// Gets the key of the group member that was changed last, or null if it's unknown, the group has no members left, or the conflict
    /// isn't for a group.
    /// </summary>
    public string? ChangedMember { get; init; }
}
