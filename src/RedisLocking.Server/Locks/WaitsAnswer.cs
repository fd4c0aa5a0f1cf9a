namespace RedisLocking.Server.Locks;

/// <summary>The callers that wait for a lock while they hold others.</summary>
/// <param name="Waits">The waits, longest first. Only the 1,000 longest waits in the store are considered.</param>
internal sealed record WaitsAnswer(IReadOnlyList<WaitAnswer> Waits)
{
    /// <summary>Whether all waits in the store were considered. It's false if the limit of 1,000 was reached.</summary>
    public bool IsComplete { get; init; }

    /// <summary>The time when the waits were read from the store.</summary>
    public DateTimeOffset ReadAt { get; init; }
}

/// <summary>A caller that waits for a lock while it holds others.</summary>
/// <param name="Name">The lock that the caller waits for.</param>
/// <param name="Holds">The locks that the caller holds, except the locks that the API key can't access.</param>
/// <param name="Owner">The owner label from the request.</param>
/// <param name="Machine">The machine of the caller's process.</param>
/// <param name="ProcessId">The ID of that process.</param>
/// <param name="Waited">How long the caller has waited, in seconds.</param>
/// <param name="Holders">The holders of the lock that the caller waits for. At most 100.</param>
internal sealed record WaitAnswer(
    string Name, IReadOnlyList<string> Holds, string? Owner, string Machine, int ProcessId, double Waited, IReadOnlyList<HolderAnswer> Holders);
