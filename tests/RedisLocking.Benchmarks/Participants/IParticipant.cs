using RedisLocking.Benchmarks.Harness;

namespace RedisLocking.Benchmarks.Participants;

/// <summary>Represents a lock implementation in a comparison.</summary>
internal interface IParticipant
{
    /// <summary>Gets the name that appears in the result tables.</summary>
    string Name { get; }

    /// <summary>Creates a worker that tries each lock in turn without waiting, releases those that it acquires, and returns the number of attempts.</summary>
    /// <param name="names">The worker's lock names.</param>
    /// <param name="areFree">Whether the attempts are expected to succeed. The worker throws on any other result.</param>
    /// <remarks>Each participant has its own loop, because a shared loop would allocate for each operation.</remarks>
    Func<TurnClock, Task<long>> CreateWorker(string[] names, bool areFree);
}

/// <summary>Represents a participant that can wait for a lock.</summary>
internal interface IWaitingParticipant : IParticipant
{
    /// <summary>Waits for the lock. Disposing the result releases it.</summary>
    ValueTask<IAsyncDisposable> AcquireAsync(string name, CancellationToken cancellationToken);
}
