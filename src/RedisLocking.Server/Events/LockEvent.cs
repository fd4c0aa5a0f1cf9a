using System.Text.Json.Serialization;

namespace RedisLocking.Server.Events;

/// <summary>An event of a lock.</summary>
/// <param name="Type">The type of the event.</param>
/// <param name="Name">The lock.</param>
/// <param name="At">The time of the event, according to the service instance that reported it.</param>
/// <param name="Form">The mode in which the lock was requested, or null if it's unknown.</param>
/// <param name="LeaseId">The ID of the lease, or null if the event isn't related to one lease.</param>
/// <param name="Owner">The owner label, or the labels of the force-released leases. Null if there is none.</param>
/// <param name="Token">The fencing token, or null if it's unknown, as for leases that weren't acquired through the service.</param>
/// <param name="Waited">How long the request waited for other holders, in seconds. It's 0 if the lock was available, and null if it's unknown.</param>
/// <param name="ExpiresIn">The time until an acquired lease expires unless it's renewed, in seconds. Null if it's unknown.</param>
internal sealed record LockEvent(
    LockEventType Type, string Name, DateTimeOffset At, LockForm? Form = null, string? LeaseId = null, string? Owner = null, FencingToken? Token = null,
    double? Waited = null, double? ExpiresIn = null)
{
    /// <summary>The name of the API key that force-released the lock. Omitted for other events.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? By { get; init; }

    /// <summary>Whether the service derived the event from the state of the store, in which case its time is an estimate. Omitted if false.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool Inferred { get; init; }

    // This isn't a separate event type, because during a rolling update, an instance discards a whole batch of events that contains an unknown type.

    /// <summary>Whether the wait of a <c>refused</c> request was canceled, usually because its client disconnected. Omitted if false.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool Canceled { get; init; }

    /// <summary>Gets a value indicating whether the lock can have only one holder.</summary>
    [JsonIgnore]
    public bool IsExclusive => Form is LockForm.Mutex or LockForm.Write or LockForm.Election;
}

/// <summary>The type of an event.</summary>
[JsonConverter(typeof(JsonStringEnumConverter<LockEventType>))]
internal enum LockEventType
{
    /// <summary>A caller acquired a free lock.</summary>
    [JsonStringEnumMemberName("granted")]
    Granted,

    /// <summary>A caller acquired the lock after waiting for the previous holder.</summary>
    [JsonStringEnumMemberName("handed-off")]
    HandedOff,

    /// <summary>A client of the service released a lease.</summary>
    [JsonStringEnumMemberName("released")]
    Released,

    /// <summary>A lease expired.</summary>
    [JsonStringEnumMemberName("expired")]
    Expired,

    /// <summary>An administrator force-released the lock.</summary>
    [JsonStringEnumMemberName("forced")]
    Forced,

    /// <summary>A caller failed to acquire the lock before its wait timed out or was canceled.</summary>
    [JsonStringEnumMemberName("refused")]
    Refused,

    /// <summary>A lease no longer exists, and the cause is unknown. An application might have released it, or the store might have lost it.</summary>
    [JsonStringEnumMemberName("ended")]
    Ended,
}
