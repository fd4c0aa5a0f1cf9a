using System.Diagnostics.CodeAnalysis;
using RedisLocking.Core.Optimistic;
using RedisLocking.Names;

namespace RedisLocking.Optimistic;

/// <summary>The entries with a common prefix, the members of a group, or a single entry.</summary>
public sealed class KeyRange
{
    private KeyRange(string? keyPrefix, string? groupName, bool isSingle = false) => (KeyPrefix, GroupName, IsSingle) = (keyPrefix, groupName, isSingle);

    /// <summary>All entries of the store.</summary>
    public static KeyRange All { get; } = new("", null);

    /// <summary>The prefix of the keys, or the key of a single entry. Null for a group.</summary>
    public string? KeyPrefix { get; }

    /// <summary>The name of the group. Null for a prefix.</summary>
    public string? GroupName { get; }

    /// <summary>Whether the range is a single entry.</summary>
    public bool IsSingle { get; }

    /// <summary>The entry with this key.</summary>
    /// <exception cref="ArgumentException">The key is empty or too long, or contains an unpaired surrogate.</exception>
    public static KeyRange Key(string key) => new(EntryKey.Checked(key), null, isSingle: true);

    /// <summary>The entries whose keys begin with this text.</summary>
    /// <exception cref="ArgumentException">The prefix is empty (use <see cref="All"/>), or cannot begin a key.</exception>
    public static KeyRange Prefix(string prefix) => new(EntryKey.Checked(prefix, "prefix", nameof(prefix)), null);

    /// <summary>The members of a group (see <see cref="VersionGroup"/>).</summary>
    /// <exception cref="ArgumentException">The name cannot be that of a group.</exception>
    [SuppressMessage("Naming", "CA1716", Justification = "Group is the usual word.")]
    public static KeyRange Group(string name) => new(null, VersionGroup.CheckedName(name));

    /// <summary>Whether an entry with this key belongs to the range.</summary>
    public bool Contains(string key)
    {
        ArgumentNullException.ThrowIfNull(key);
        if (KeyPrefix is null)
            return EntryNames.GroupOf(key) == GroupName;
        return IsSingle ? key == KeyPrefix : key.StartsWith(KeyPrefix, StringComparison.Ordinal);
    }

    /// <inheritdoc/>
    public override string ToString() => KeyPrefix switch
    {
        null => $"the group '{Printable.Text(GroupName!, 64)}'",
        "" => "all entries",
        _ when IsSingle => $"the entry '{Printable.Text(KeyPrefix, 64)}'",
        _ => $"the keys that begin with '{Printable.Text(KeyPrefix, 64)}'",
    };
}
