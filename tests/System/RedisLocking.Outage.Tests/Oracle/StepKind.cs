namespace RedisLocking.Outage.Tests.Oracle;

/// <summary>Specifies when a step may report that Redis is unavailable. The exceptions are documented in <c>docs/locks/failures-details.md</c>.</summary>
internal enum StepKind
{
    /// <summary>The step must succeed despite any fault.</summary>
    Guaranteed,

    /// <summary>The step may fail during an outage, unless it has started the application's work.</summary>
    Immediate,

    /// <summary>The step may fail like an <see cref="Immediate"/> step, but one retry after the outage must return the expected result.</summary>
    Retried,

    /// <summary>The step may also fail if Redis has run it and the reply is lost, because it's then unknown whether the lock was still held.</summary>
    Release,

    /// <summary>
    /// The step sends multiple releases without waiting for their replies. It may fail like a <see cref="Release"/> step, and also if the connection is
    /// reset before a later call, because that can lose the reply to the first one.
    /// </summary>
    ConcurrentReleases,

    /// <summary>The step may fail after any fault, because a retry could revoke the lease of the next holder.</summary>
    ForcedRelease,
}
