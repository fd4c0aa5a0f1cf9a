using RedisLocking.EfCoreSuites.Locks;
using RedisLocking.EfCoreSuites.Results;
using RedisLocking.EfCoreSuites.Stores;
using RedisLocking.EfCoreSuites.Suites;

namespace RedisLocking.EfCoreSuites.Specification;

/// <summary>Runs a suite's tests with the fence, in each <see cref="TestMode"/>. A test that fails is a difference if it passes on plain EF Core.</summary>
internal sealed class SpecificationRunner(Suite suite, RunOptions options) : SuiteRunner($"specification {suite.Name}", options)
{
    private static readonly TimeSpan TestTimeout = TimeSpan.FromMinutes(5);

    private bool _hasReloaded;

    protected override async Task RunCasesAsync(string folder)
    {
        var fenced = await SuiteInstance.StartAsync(suite, new SqliteStoreFactory(suite, folder) { IsFenced = true });

        // Most suites never need the plain instance, whose model and databases take seconds to create.
        var plain = new Lazy<Task<SuiteInstance>>(() => SuiteInstance.StartAsync(suite, new SqliteStoreFactory(suite, folder) { IsFenced = false }));
        foreach (var test in SelectCases(fenced.TestType))
            await CompareAsync(test, fenced, plain);

        if (suite.MustReload && !_hasReloaded && !Options.HasCaseFilter)
            Result.Failures.Add($"No test has reloaded an entity. Either the reload is off, or {nameof(LockSwitch)} no longer makes entities stale.");
    }

    // The sample has one case of each method before it has a second case of any.
    private IEnumerable<SpecificationCase> SelectCases(Type testType)
    {
        var cases = SpecificationCase.Discover(testType).Where(test => Options.IncludesCase(test.Name));
        if (Options.RunsAllTests)
            return cases;

        return cases
            .OrderBy(test => Options.GetSeed(test.Name))
            .GroupBy(test => test.MethodName)
            .SelectMany(casesOfMethod => casesOfMethod.Index())
            .OrderBy(numbered => numbered.Index)
            .Select(numbered => numbered.Item)
            .Take(suite.SampleSize);
    }

    private async Task CompareAsync(SpecificationCase test, SuiteInstance fenced, Lazy<Task<SuiteInstance>> plain)
    {
        List<SpecificationDifference> differences = [];
        foreach (var mode in Enum.GetValues<TestMode>())
        {
            if (await FindFailureAsync(fenced, test, mode) is not { } failure)
                continue;

            var plainFailure = differences.Count == 0 ? await FindPlainFailureAsync(await plain.Value, test) : null;
            if (plainFailure is not null)
            {
                Result.Unusable.Add($"{test.Name}: {ExceptionText.Describe(plainFailure, isVerbose: false)}");
                return;
            }

            differences.Add(new SpecificationDifference(suite.Name, test.MethodName, mode, failure));
        }

        Record(test, differences);
    }

    // A case is counted once. If any of its differences isn't accepted, that one is reported.
    private void Record(SpecificationCase test, List<SpecificationDifference> differences)
    {
        if (differences.Count == 0)
        {
            Result.EqualCount++;
            return;
        }

        var reported = differences.Find(difference => AcceptedTestFailures.FindKind(difference) is null) ?? differences[0];
        var modes = string.Join(", ", differences.Select(difference => difference.Mode));
        var description = $"{test.Name} fails in {modes}. {reported.Mode}: {ExceptionText.Describe(reported.Failure, Options.IsVerbose)}";
        Result.AddDifference(AcceptedTestFailures.FindKind(reported), description);
    }

    private Task<Exception?> FindPlainFailureAsync(SuiteInstance plain, SpecificationCase test)
    {
        var plainTest = SpecificationCase.Discover(plain.TestType).First(candidate => candidate.Name == test.Name);
        return FindFailureAsync(plain, plainTest, TestMode.NoLock);
    }

    private async Task<Exception?> FindFailureAsync(SuiteInstance instance, SpecificationCase test, TestMode mode)
    {
        instance.Stores.RestoreSnapshots();
        try
        {
            await Task.Run(() => test.RunAsync(instance, body => RunInModeAsync(mode, body))).WaitAsync(TestTimeout);
            return null;
        }
        catch (Exception failure)
        {
            return failure;
        }
    }

    private Task RunInModeAsync(TestMode mode, Func<Task> body) => mode switch
    {
        TestMode.NoLock => body(),
        TestMode.OneLock => TestLocks.RunUnderNewLockAsync(body),
        _ => RunWithNewLocksAsync(new LockSwitch(findsTrackedEntities: mode == TestMode.NewLocksWithFind), body),
    };

    private async Task RunWithNewLocksAsync(LockSwitch lockSwitch, Func<Task> body)
    {
        await lockSwitch.RunAsync(body);
        _hasReloaded |= lockSwitch.HasReloaded;
    }
}
