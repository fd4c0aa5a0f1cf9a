namespace RedisLocking;

/// <summary>Represents the result of <see cref="ILockAdministration.ForceReleaseAsync"/>.</summary>
/// <param name="Name">The lock.</param>
/// <param name="Holders">
/// The holders that lost the lock, ordered by expiration time and limited to <see cref="ILockAdministration.MaxHolders"/> items.
/// </param>
/// <param name="FencingToken">
/// A fencing token that is greater than the tokens of all previous holders and less than the tokens of all later holders. A resource that
/// has recorded this token rejects writes from the previous holders.
/// </param>
public sealed record ForcedRelease(LockName Name, IReadOnlyList<LockHolder> Holders, FencingToken FencingToken);
