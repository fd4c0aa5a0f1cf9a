namespace RedisLocking.Benchmarks.Participants;

/// <summary>Specifies the kind of lock that a participant acquires.</summary>
internal enum LockKind
{
    Mutex,

    /// <summary>One permit of a semaphore with <see cref="ParticipantSet.Permits"/> permits.</summary>
    Permit,

    Read,

    Write,
}
