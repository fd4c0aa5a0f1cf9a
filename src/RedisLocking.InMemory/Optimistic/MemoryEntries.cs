namespace RedisLocking.Optimistic;

/// <summary>Represents the committed entries, groups and sequences. Guarded by the store's gate.</summary>
internal sealed class MemoryEntries
{
    public long Revision { get; set; }

    public Dictionary<string, StoredEntry> Entries { get; } = new(StringComparer.Ordinal);

    public MemoryIndex Index { get; } = new();

    public MemorySequenceTable Sequences { get; } = new();

    /// <summary>Gets the groups that have members.</summary>
    public Dictionary<string, MemoryGroup> Groups { get; } = new(StringComparer.Ordinal);
}

/// <summary>Represents the version of a group, the number of its members, and the member that was changed last.</summary>
internal sealed record MemoryGroup(long Version, int MemberCount, string LastChangedMember);
