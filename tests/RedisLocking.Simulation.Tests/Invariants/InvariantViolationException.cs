namespace RedisLocking.Simulation.Tests.Invariants;

/// <summary>The exception that fails a run. Its message has the form <c>invariant: details</c>, and failures are grouped by invariant.</summary>
internal sealed class InvariantViolationException(string message) : Exception(message);
