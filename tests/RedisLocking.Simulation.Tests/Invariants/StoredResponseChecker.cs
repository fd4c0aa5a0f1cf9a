using RedisLocking.Simulation.Tests.World;

namespace RedisLocking.Simulation.Tests.Invariants;

/// <summary>
/// Checks that while Redis keeps its data, all clients of a key get the same response, and only a request that has lost its lock gets none.
/// </summary>
internal sealed class StoredResponseChecker(Run run)
{
    private readonly Dictionary<LockName, string> _firstResponses = [];

    /// <summary>Checks the outcome of a completed request.</summary>
    /// <param name="tenure">The period during which the request held the lock.</param>
    /// <param name="key">The name of its record.</param>
    /// <param name="response">The response that was stored or replayed, or null if the record had the token of a later request.</param>
    public void OnRequestCompleted(Tenure tenure, LockName key, string? response)
    {
        var worker = tenure.Attempt.Worker.Name;
        run.Trace?.Invoke($"{worker} responds to {key} with {response ?? "a rejection"}");
        if (run.History.LossCount > 0)
            return;
        if (response is null)
        {
            if (HolderChecker.ConsidersHeld(tenure.Process, tenure.Parts[0]))
                throw new InvariantViolationException($"the holder of an idempotency key can store its response: {worker} was rejected for {key}");
            return;
        }

        _firstResponses.TryAdd(key, response);
        if (_firstResponses[key] != response)
            throw new InvariantViolationException($"an idempotency key has one response: {worker} returned {response} after {_firstResponses[key]}");
    }
}
