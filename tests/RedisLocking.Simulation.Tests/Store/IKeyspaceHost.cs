namespace RedisLocking.Simulation.Tests.Store;

/// <summary>Defines the services that a <see cref="Keyspace"/> needs from its server.</summary>
internal interface IKeyspaceHost
{
    long Microseconds { get; }

    /// <summary>Gets the fields of <c>INFO</c> that scripts read.</summary>
    string Info { get; }

    bool IsSubscribed(string channel);

    void Publish(string channel, string message);

    /// <summary>Called when the value of a key changes.</summary>
    /// <param name="key">The key.</param>
    /// <param name="entry">The new value, or null if the key was deleted.</param>
    void OnChanged(string key, KeyEntry? entry);
}
