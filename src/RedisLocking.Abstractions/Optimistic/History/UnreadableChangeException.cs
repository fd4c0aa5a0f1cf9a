using System.Text.Json;

namespace RedisLocking.Optimistic;

/// <summary>The value of a change cannot be read as the requested type. To skip the change, continue after its <see cref="Position"/>.</summary>
public sealed class UnreadableChangeException : JsonException
{
    internal UnreadableChangeException(StoredChange change, JsonException reason)
        : base(reason.Message, reason.Path, reason.LineNumber, reason.BytePositionInLine, reason.InnerException) => (Key, Position) = (change.Key, change.Position);

    /// <summary>The key of the entry.</summary>
    public string Key { get; }

    /// <summary>The position of the change in the history.</summary>
    public ChangePosition Position { get; }
}
