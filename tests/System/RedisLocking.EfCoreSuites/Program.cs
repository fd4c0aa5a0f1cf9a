using RedisLocking.EfCoreSuites;
using RedisLocking.EfCoreSuites.Generated;
using RedisLocking.EfCoreSuites.Results;
using RedisLocking.EfCoreSuites.Specification;
using RedisLocking.EfCoreSuites.Suites;

// Compares contexts that have AddFence with plain EF Core. "tests/run.sh efcore --help" describes the arguments.
const int BadUsage = 64;

RunOptions options;
try
{
    options = RunOptions.Parse(args);
}
catch (ArgumentException failure)
{
    Console.Error.WriteLine(failure.Message);
    return BadUsage;
}

List<SuiteRunner> runners = [];
foreach (var suite in SuiteCatalog.All.Where(options.Includes))
{
    if (options.RunsSpecification && suite.TestBase is not null)
        runners.Add(new SpecificationRunner(suite, options));
    if (options.RunsGenerated && suite.HasGeneratedCases)
        runners.Add(new GeneratedRunner(suite, options));
}

var report = new Report(options.IsVerbose);
await Parallel.ForEachAsync(runners, async (runner, _) => report.Add(await runner.RunAsync()));
report.PrintSummary();
return report.HasPassed ? 0 : 1;
