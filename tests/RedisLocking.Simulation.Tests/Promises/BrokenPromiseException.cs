namespace RedisLocking.Simulation.Tests.Promises;

/// <summary>The exception that fails a run. Its message starts with the name of the broken promise.</summary>
internal sealed class BrokenPromiseException(string message) : Exception(message);
