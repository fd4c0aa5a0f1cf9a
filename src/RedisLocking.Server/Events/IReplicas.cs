namespace RedisLocking.Server.Events;

/// <summary>Exchanges events with the other service instances (replicas) that use the same store.</summary>
internal interface IReplicas
{
    /// <summary>Gets or sets the callback for events from other instances. Set it before the service starts.</summary>
    Action<LockEvent>? OnReceived { get; set; }

    /// <summary>Queues an event for the other instances. Delivery isn't guaranteed.</summary>
    void Publish(LockEvent lockEvent);
}
