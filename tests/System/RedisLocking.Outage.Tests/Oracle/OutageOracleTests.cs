using System.Collections.Concurrent;
using RedisLocking.Outage.Tests.Faults;
using RedisLocking.Outage.Tests.Operations;
using RedisLocking.TestSupport;

namespace RedisLocking.Outage.Tests.Oracle;

/// <summary>Records the Redis calls of each operation, repeats the operation with one fault at each call, and compares the outcomes.</summary>
/// <remarks>By default, the test runs a seeded sample. The campaign runs all cases. See <see cref="CaseSelection"/>.</remarks>
[Tier.System]
public sealed class OutageOracleTests(ITestOutputHelper output) : DedicatedRedisTestBase
{
    private const int SampledCasesPerOperation = 2;

    // A trial mostly waits. Starting its application takes CPU time, so the starts are spread out.
    private const int MaxConcurrentTrials = 40;
    private static readonly TimeSpan StartInterval = TimeSpan.FromMilliseconds(250);

    private readonly ConcurrentQueue<string> _failures = new();
    private readonly ConcurrentQueue<TrialResult> _results = new();

    [Fact]
    public async Task One_fault_at_any_Redis_call_does_not_change_the_outcome_of_an_operation()
    {
        var cases = await SelectCasesAsync();

        await Parallel.ForEachAsync(
            SpreadOutAsync(cases), new ParallelOptions { MaxDegreeOfParallelism = MaxConcurrentTrials }, (faultCase, _) => CheckAsync(faultCase));

        var injectedCount = _results.Count(result => result.WasFaultInjected);
        output.WriteLine(
            $"{cases.Length} cases: {_failures.Count} failed, {_results.Count(result => !result.IsComplete)} reported a documented failure, "
            + $"and {_results.Count - injectedCount} didn't reach their call.");
        _failures.Count.ShouldBe(0, string.Join(Environment.NewLine, _failures.Order(StringComparer.Ordinal)));

        // A few calls, such as polls, depend on timing and don't occur in every run.
        injectedCount.ShouldBeGreaterThan(cases.Length * 8 / 10);
    }

    private static bool IsSelected(TestedOperation operation) => CaseSelection.IsSample || CaseSelection.IsCampaign || CaseSelection.Matches(operation.Name);

    private static async IAsyncEnumerable<FaultCase> SpreadOutAsync(FaultCase[] cases)
    {
        foreach (var faultCase in cases)
        {
            yield return faultCase;
            await Task.Delay(StartInterval);
        }
    }

    private async Task<FaultCase[]> SelectCasesAsync()
    {
        TestedOperation[] operations = [.. RequestOperations.All, .. LockOperations.All, .. StoreOperations.All, .. ServiceOperations.All];
        List<FaultCase> selected = [];
        var seeds = new Random(CaseSelection.Seed);
        foreach (var chunk in operations.Where(IsSelected).Chunk(4))
        {
            foreach (var cases in await Task.WhenAll(chunk.Select(RecordCasesAsync)))
            {
                // Each operation has a separate generator, so that its number of calls doesn't affect the sample of the next operation.
                new Random(seeds.Next()).Shuffle(cases);
                var runsAll = !CaseSelection.IsSample || cases[0].Operation.IsAlwaysSampled;
                selected.AddRange(runsAll ? cases : cases.Take(SampledCasesPerOperation));
            }
        }

        return [.. selected];
    }

    /// <summary>Runs an operation twice without a fault, and returns a case for each fault at each call that both runs made.</summary>
    private async Task<FaultCase[]> RecordCasesAsync(TestedOperation operation)
    {
        var first = await RunWithoutFaultAsync(operation);
        var second = await RunWithoutFaultAsync(operation);
        second.Lines.ShouldBe(first.Lines, customMessage: operation.Name);
        var calls = second.Calls.Intersect(first.Calls).ToList();
        calls.ShouldNotBeEmpty(operation.Name);
        output.WriteLine($"{operation.Name}, {calls.Count} calls: {string.Join("; ", first.Lines)}");
        return [.. calls.SelectMany(_ => Enum.GetValues<Fault>(), (call, fault) => new FaultCase(operation, call, fault, first.Lines))];
    }

    private async Task<TrialResult> RunWithoutFaultAsync(TestedOperation operation)
    {
        await using var trial = new Trial(Server, operation, plan: null, usesDefaults: false);
        return await trial.RunAsync();
    }

    private async ValueTask CheckAsync(FaultCase faultCase)
    {
        await using var trial = new Trial(Server, faultCase.Operation, (faultCase.Call, faultCase.Fault), usesDefaults: !CaseSelection.IsSample);
        try
        {
            var result = await trial.RunAsync();
            _results.Enqueue(result);
            if (!result.Matches(faultCase.Expected))
                AddFailure($"expected [{string.Join("; ", faultCase.Expected)}]");
        }
        catch (Exception failure)
        {
            AddFailure($"then {failure.GetType().Name}: {failure.Message}");
        }

        void AddFailure(string problem) =>
            _failures.Enqueue($"{faultCase.Operation.Name}, {faultCase.Fault} at {faultCase.Call}: [{string.Join("; ", trial.Transcript.Lines)}], {problem}");
    }

    private sealed record FaultCase(TestedOperation Operation, RedisCall Call, Fault Fault, string[] Expected);
}
