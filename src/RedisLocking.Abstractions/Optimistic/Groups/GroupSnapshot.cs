using System.Text.Json;

namespace RedisLocking.Optimistic;

/// <summary>Represents the version of a group and some of its members, read atomically.</summary>
public sealed class GroupSnapshot
{
    private readonly Dictionary<string, StoredEntry?> _entriesByMember;
    private readonly JsonSerializerOptions _options;

    internal GroupSnapshot(long version, IReadOnlyList<StoredEntry?> entries, IReadOnlyList<string> members, JsonSerializerOptions options)
    {
        Version = version;
        _options = options;
        _entriesByMember = members.Zip(entries).ToDictionary(pair => pair.First, pair => pair.Second, StringComparer.Ordinal);
    }

    /// <summary>Gets the version of the group, or 0 if it has no members.</summary>
    public long Version { get; }

    /// <summary>Gets a member, or null if it does not exist.</summary>
    /// <param name="member">The member, as it was passed to <see cref="VersionGroup.ReadAsync"/>.</param>
    /// <exception cref="ArgumentException">The member was not read.</exception>
    public Entry<T>? Member<T>(string member)
    {
        ArgumentNullException.ThrowIfNull(member);
        if (!_entriesByMember.TryGetValue(member, out var entry))
        {
            throw new ArgumentException(
                $"'{member}' is not part of this snapshot, because it was not read. Pass it to VersionGroup.ReadAsync.", nameof(member));
        }

        return JsonValues.ReadOrNull<T>(entry, _options);
    }
}
