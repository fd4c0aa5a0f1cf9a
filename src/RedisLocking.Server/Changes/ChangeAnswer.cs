using System.Text.Json;
using System.Text.Json.Serialization;
using RedisLocking.Optimistic;
using RedisLocking.Server.Values;

namespace RedisLocking.Server.Changes;

/// <summary>A page of changes, in the order in which they were made.</summary>
/// <param name="Changes">The changes.</param>
/// <param name="Next">The <c>after</c> value for the next page, or null if there are no more changes.</param>
/// <param name="Position">The position at the end of the page. Send it as <c>after</c> to get later changes.</param>
internal sealed record ChangePageAnswer(IReadOnlyList<ChangeAnswer> Changes, string? Next, string Position);

/// <summary>A change of a value.</summary>
/// <param name="Id">The position of the change. To continue after it, send it as <c>after</c> or <c>Last-Event-ID</c>.</param>
/// <param name="Key">The key of the value.</param>
/// <param name="Revision">The revision of the transaction that made the change.</param>
/// <param name="Entry">The new value, or null if it was deleted or has expired.</param>
internal sealed record ChangeAnswer(string Id, string Key, long Revision, ValueAnswer? Entry)
{
    public static ChangeAnswer From(StoredChange change) =>
        new(ChangeId.Format(change.Position), change.Key, change.Position.Revision, change.Entry is null ? null : ValueAnswer.From(change.Entry));
}

/// <summary>The data of the <c>compacted</c> event.</summary>
/// <param name="OldestRevision">The revision after which all changes are retained.</param>
internal sealed record CompactedAnswer(long OldestRevision);

/// <summary>Provides the JSON serialization metadata for changes.</summary>
[JsonSourceGenerationOptions(JsonSerializerDefaults.Web, AllowDuplicateProperties = false, NumberHandling = JsonNumberHandling.Strict)]
[JsonSerializable(typeof(ChangePageAnswer))]
[JsonSerializable(typeof(CompactedAnswer))]
[JsonSerializable(typeof(HistoryBody))]
internal sealed partial class ChangesJson : JsonSerializerContext;
