using RedisLocking.EfCoreSuites.Results;
using RedisLocking.EfCoreSuites.Stores;
using RedisLocking.EfCoreSuites.Suites;

namespace RedisLocking.EfCoreSuites.Generated;

/// <summary>Runs each generated case of a model with stale entities under a lock, and compares it with a run that has current entities and no lock.</summary>
/// <remarks>Both runs share one fenced fixture and its compiled queries. The specification tests compare unlocked code with plain EF Core.</remarks>
internal sealed class GeneratedRunner(Suite suite, RunOptions options) : SuiteRunner($"generated {suite.Name}", options)
{
    protected override async Task RunCasesAsync(string folder)
    {
        var stores = new SqliteStoreFactory(suite, folder) { IsFenced = true, UsesConnectionPool = true };
        var instance = await SuiteInstance.StartAsync(suite, stores);
        var cases = await new CaseGenerator(instance, Options).GenerateAsync();
        foreach (var generatedCase in cases.Where(generatedCase => Options.IncludesCase(generatedCase.Name)))
            await CompareAsync(instance, generatedCase);
    }

    private async Task CompareAsync(SuiteInstance instance, GeneratedCase generatedCase)
    {
        // A random change can be invalid, for example because it violates a constraint.
        var expected = await CaseRun.RunReferenceAsync(instance, generatedCase);
        if (expected is { Phase: Phase.BeforeLock, Failure: { } failure })
        {
            Result.Unusable.Add($"{generatedCase}: {ExceptionText.Describe(failure, isVerbose: false)}");
            return;
        }

        var actual = await CaseRun.RunLockedAsync(instance, generatedCase);
        var comparison = new OutcomeComparison(generatedCase, expected, actual);
        if (comparison.IsEqual)
        {
            Result.EqualCount++;
            return;
        }

        // If a constructor initializes a reference, a query that finds no row for it leaves an object that the database doesn't have.
        if (expected.HasUntrackedEntity)
        {
            Result.Unusable.Add($"{generatedCase}: The run without a lock has received an untracked entity.");
            return;
        }

        // Some models generate GUIDs or timestamps.
        var repeated = await CaseRun.RunReferenceAsync(instance, generatedCase);
        if (new OutcomeComparison(generatedCase, expected, repeated).IsEqual)
            Result.AddDifference(AcceptedOutcomes.FindKind(comparison), comparison.Describe(Options.IsVerbose));
        else
            Result.Unusable.Add($"{generatedCase}: Two runs without a lock differ.");
    }
}
