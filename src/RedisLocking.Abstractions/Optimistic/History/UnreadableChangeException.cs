using System.Text.Json;

namespace RedisLocking.Optimistic;

/// <summary>
/// The exception that is thrown when the value of a change can't be deserialized as the requested type. To skip the change, continue after
/// its <see cref="Position"/>.
/// </summary>
public sealed class UnreadableChangeException : JsonException
{
    internal UnreadableChangeException(StoredChange change, JsonException reason)
        : base(reason.Message, reason.Path, reason.LineNumber, reason.BytePositionInLine, reason.InnerException)
    {
        Key = change.Key;
        Position = change.Position;
    }

    /// <summary>Gets the key of the entry.</summary>
    public string Key { get; }

    /// <summary>Gets the position of the change in the history.</summary>
    public ChangePosition Position { get; }
}
