using RedisLocking.Scripting;

namespace RedisLocking;

/// <summary>Represents a provider or store whose connections are opened when the host starts.</summary>
internal interface IHasConnections
{
    /// <summary>Gets one runner for each connection that the first call needs.</summary>
    IEnumerable<ScriptRunner> Runners { get; }
}
