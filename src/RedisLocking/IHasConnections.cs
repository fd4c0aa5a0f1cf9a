using RedisLocking.Scripting;

namespace RedisLocking;

/// <summary>A provider or a store whose connections are opened when its host starts.</summary>
internal interface IHasConnections
{
    /// <summary>One runner for each connection that the first call needs.</summary>
    IEnumerable<ScriptRunner> Runners { get; }
}
