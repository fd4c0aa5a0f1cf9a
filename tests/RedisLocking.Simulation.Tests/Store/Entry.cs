using System.Collections.Immutable;

namespace RedisLocking.Simulation.Tests.Store;

/// <summary>Represents the value of a key: a string, a sorted set, or a hash. It's immutable, so a copy of the keys is a snapshot.</summary>
/// <param name="Text">The string value, or null for a sorted set or a hash.</param>
/// <param name="Members">The members of a sorted set, ordered by score.</param>
/// <param name="Ends">The last millisecond in which the key exists.</param>
internal sealed record Entry(string? Text, Member[] Members, long Ends)
{
    public const long Never = long.MaxValue;

    public ImmutableDictionary<string, string> Fields { get; init; } = [];

    /// <summary>Gets the lease IDs in the value of a lock or its queue, each with the millisecond at which it expires.</summary>
    public IEnumerable<(string Id, long Ends)> Holders => Text is not null
        ? [(Text.TrimEnd('+'), Ends)]
        : Members.Where(member => double.IsFinite(member.Score)).Select(member => (member.Name, Math.Min((long)member.Score, Ends)));
}

internal readonly record struct Member(string Name, double Score) : IComparable<Member>
{
    public int CompareTo(Member other) => Score != other.Score ? Score.CompareTo(other.Score) : string.CompareOrdinal(Name, other.Name);
}

/// <summary>Represents a status reply, such as <c>OK</c>.</summary>
internal sealed record Status(string Text);

/// <summary>Represents an error reply.</summary>
internal sealed record ErrorReply(string Text);
