namespace RedisLocking.Simulation.Tests.Model;

/// <summary>What a <see cref="LockModel"/> needs from the server around it.</summary>
internal interface IServer
{
    long Microseconds { get; }

    /// <summary>How long a hand-off lasts, in milliseconds.</summary>
    long Claim { get; }

    /// <summary>How long a queue outlives its last ask, in milliseconds.</summary>
    long QueueTtl { get; }

    /// <summary>The part of this id that all ids of its process share.</summary>
    string ProcessOf(string id);

    /// <summary>Whether the process of this id is subscribed to its wake channel.</summary>
    bool IsHeard(string id);

    /// <summary>Publishes a grant.</summary>
    void Tell(string id, long token);

    /// <summary>Whether the process of this id sends and understands alerts.</summary>
    bool SendsAlerts(string id);

    /// <summary>Publishes an alert.</summary>
    void Alert(string id);

    /// <summary>Publishes that a holder ends in this time.</summary>
    void AnnounceEnd(string id, long left);

    /// <summary>The id that keeps the lock of a released lease.</summary>
    string Released(string id);

    /// <summary>Publishes an echo to the process of this id.</summary>
    void Echo(string id);
}
