namespace RedisLocking.Simulation.Tests.Model;

/// <summary>What a <see cref="LockModel"/> needs from the server around it.</summary>
internal interface IServer
{
    long Microseconds { get; }

    /// <summary>How long a hand-off lasts, in milliseconds.</summary>
    long Claim { get; }

    /// <summary>How long a queue outlives its last ask, in milliseconds.</summary>
    long QueueTtl { get; }

    /// <summary>Whether the process of this id is subscribed to its wake channel.</summary>
    bool IsHeard(string id);

    /// <summary>Publishes a grant.</summary>
    void Tell(string id, long token);
}
