using System.Diagnostics.CodeAnalysis;
using RedisLocking.Names;

namespace RedisLocking.Optimistic;

/// <summary>Represents the entries with a common prefix, the members of a group, or a single entry.</summary>
public sealed class KeyRange
{
    private KeyRange(string? keyPrefix, string? groupName, bool isSingle = false)
    {
        KeyPrefix = keyPrefix;
        GroupName = groupName;
        IsSingle = isSingle;
    }

    /// <summary>Gets the range that contains all entries of the store.</summary>
    public static KeyRange All { get; } = new(keyPrefix: "", groupName: null);

    /// <summary>Gets the key prefix, or the key if the range is a single entry. The value is null for a group.</summary>
    public string? KeyPrefix { get; }

    /// <summary>Gets the name of the group, or null if the range isn't a group.</summary>
    public string? GroupName { get; }

    /// <summary>Gets a value indicating whether the range is a single entry.</summary>
    public bool IsSingle { get; }

    /// <summary>Returns a range that contains only the entry with the specified key.</summary>
    /// <exception cref="ArgumentException">The key is empty or too long, or contains an unpaired surrogate.</exception>
    public static KeyRange Key(string key) => new(EntryKey.Validate(key), groupName: null, isSingle: true);

    /// <summary>Returns a range that contains the entries whose keys start with the specified prefix.</summary>
    /// <exception cref="ArgumentException">
    /// The prefix is empty or isn't a valid start of a key. To select all entries, use <see cref="All"/>.
    /// </exception>
    public static KeyRange Prefix(string prefix) => new(EntryKey.Validate(prefix, "prefix", nameof(prefix)), groupName: null);

    /// <summary>Returns a range that contains the members of a <see cref="VersionGroup"/>.</summary>
    /// <exception cref="ArgumentException">The name isn't a valid group name.</exception>
    [SuppressMessage("Naming", "CA1716", Justification = "Group is the usual word.")]
    public static KeyRange Group(string name) => new(keyPrefix: null, VersionGroup.ValidateName(name));

    /// <summary>Determines whether an entry with this key belongs to the range.</summary>
    public bool Contains(string key)
    {
        ArgumentNullException.ThrowIfNull(key);
        if (KeyPrefix is null)
            return EntryNames.FindGroup(key) == GroupName;
        return IsSingle ? key == KeyPrefix : key.StartsWith(KeyPrefix, StringComparison.Ordinal);
    }

    /// <inheritdoc/>
    public override string ToString() => KeyPrefix switch
    {
        null => $"the group '{Printable.Escape(GroupName!, EntryKey.MaxQuotedLength)}'",
        "" => "all entries",
        _ when IsSingle => $"the entry '{Printable.Escape(KeyPrefix, EntryKey.MaxQuotedLength)}'",
        _ => $"the keys that begin with '{Printable.Escape(KeyPrefix, EntryKey.MaxQuotedLength)}'",
    };
}
