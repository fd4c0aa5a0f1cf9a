namespace RedisLocking.Server.Events;

/// <summary>Implements <see cref="IReplicas"/> for the in-memory store, which no other service instance shares.</summary>
internal sealed class NoReplicas : IReplicas
{
    public Action<LockEvent>? OnReceived { get; set; }

    public void Publish(LockEvent lockEvent)
    {
        // There are no other instances.
    }
}
