namespace RedisLocking.Simulation.Tests.Store;

/// <summary>What a <see cref="Keyspace"/> needs from the server around it.</summary>
internal interface IHost
{
    long Microseconds { get; }

    /// <summary>The fields of <c>INFO</c> that scripts read.</summary>
    string Info { get; }

    bool IsSubscribed(string channel);

    void Publish(string channel, string message);

    /// <param name="key">The key.</param>
    /// <param name="entry">Null if it was deleted.</param>
    void OnChanged(string key, Entry? entry);
}
