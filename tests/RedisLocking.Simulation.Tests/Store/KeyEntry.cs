using System.Collections.Immutable;

namespace RedisLocking.Simulation.Tests.Store;

/// <summary>Represents the value of a key: a string, a sorted set, or a hash. It's immutable, so a copy of the keys is a snapshot.</summary>
/// <param name="Text">The string value, or null for a sorted set or a hash.</param>
/// <param name="Members">The members of a sorted set, ordered by score.</param>
/// <param name="ExpiresAt">The last millisecond in which the key exists.</param>
internal sealed record KeyEntry(string? Text, Member[] Members, long ExpiresAt)
{
    public const long Never = long.MaxValue;

    /// <summary>The suffix of a mutex's value while other processes are waiting.</summary>
    public const char WaiterMarker = '+';

    /// <summary>Gets the fields of a hash.</summary>
    public ImmutableDictionary<string, string> Fields { get; init; } = [];

    /// <summary>Gets the lease IDs in the value of a lock, each with the millisecond at which it expires.</summary>
    public IEnumerable<(string Id, long ExpiresAt)> Holders
    {
        get
        {
            if (Text is not null)
                return [(Text.TrimEnd(WaiterMarker), ExpiresAt)];

            // A member with an infinite score stores the size of a semaphore.
            return Members
                .Where(member => double.IsFinite(member.Score))
                .Select(member => (member.Name, Math.Min((long)member.Score, ExpiresAt)));
        }
    }
}

/// <summary>Represents a member of a sorted set.</summary>
internal readonly record struct Member(string Name, double Score) : IComparable<Member>
{
    public int CompareTo(Member other) => Score != other.Score ? Score.CompareTo(other.Score) : string.CompareOrdinal(Name, other.Name);
}

/// <summary>Represents a status reply, such as <c>OK</c>.</summary>
internal sealed record Status(string Text);

/// <summary>Represents an error reply.</summary>
internal sealed record ErrorReply(string Text);
