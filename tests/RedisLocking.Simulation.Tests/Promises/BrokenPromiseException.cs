namespace RedisLocking.Simulation.Tests.Promises;

/// <summary>Ends a run. The message begins with the promise.</summary>
internal sealed class BrokenPromiseException(string message) : Exception(message);
