namespace RedisLocking.Benchmarks.Participants;

/// <summary>What a participant acquires under a name.</summary>
internal enum LockKind
{
    Mutex,

    /// <summary>One permit of a semaphore that has <see cref="ParticipantSet.Permits"/>.</summary>
    Permit,

    Read,

    Write,
}
