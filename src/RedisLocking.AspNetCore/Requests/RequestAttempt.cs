using RedisLocking.AspNetCore.Rejections;

namespace RedisLocking.AspNetCore.Requests;

/// <summary>Represents the result of a request's attempt to acquire its locks.</summary>
internal readonly union RequestAttempt(AcquiredLease, RejectionResult, ProceedsWithoutLock);

/// <summary>The request has acquired its locks.</summary>
internal sealed record AcquiredLease(ILockLease Lease, TimeSpan Waited);

/// <summary>The store is unavailable, and the policy is <see cref="WhenUnavailable.Proceed"/>.</summary>
internal sealed record ProceedsWithoutLock;
