using RedisLocking.Simulation.Tests.World;

namespace RedisLocking.Simulation.Tests.Promises;

/// <summary>While Redis keeps its data, all clients of a key get the same answer, and only a request that has lost its lock gets none.</summary>
internal sealed class KeptAnswers(Run run)
{
    private readonly Dictionary<LockName, string> _first = [];

    /// <param name="tenure">The request's hold of the lock.</param>
    /// <param name="key">The name of its record.</param>
    /// <param name="answer">What it has stored or replayed. Null if the record had the token of a later request.</param>
    public void OnEnded(Tenure tenure, LockName key, string? answer)
    {
        var worker = tenure.Attempt.Worker.Name;
        run.Trace?.Invoke($"{worker} answers {key} with {answer ?? "a refusal"}");
        if (run.History.Losses > 0)
            return;
        if (answer is null && Holders.Believes(tenure.Process, tenure.Parts[0]))
            throw new BrokenPromiseException($"the holder of a key can answer: {worker} was refused for {key}");
        if (answer is not null && !_first.TryAdd(key, answer) && _first[key] != answer)
            throw new BrokenPromiseException($"a key has one answer: {worker} gave {answer} after {_first[key]}");
    }
}
