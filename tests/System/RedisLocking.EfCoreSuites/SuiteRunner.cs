using RedisLocking.EfCoreSuites.Results;

namespace RedisLocking.EfCoreSuites;

/// <summary>Runs the cases of one suite, one at a time. Runners share no databases, so they can run concurrently.</summary>
internal abstract class SuiteRunner(string title, RunOptions options)
{
    protected RunOptions Options => options;

    protected SuiteResult Result { get; } = new(title);

    public async Task<SuiteResult> RunAsync()
    {
        var startedAt = TimeProvider.System.GetTimestamp();
        var folder = Directory.CreateTempSubdirectory("redislocking-efcore-");
        try
        {
            await RunCasesAsync(folder.FullName);
            if (Result.PassedCount <= Result.Unusable.Count && !options.HasCaseFilter)
                Result.Failures.Add("Too few cases have passed. Run the suite with --verbose to see why its cases are unusable.");
        }
        catch (Exception failure)
        {
            Result.Failures.Add($"The suite did not run to completion: {failure}");
        }
        finally
        {
            folder.Delete(recursive: true);
        }

        Result.Duration = TimeProvider.System.GetElapsedTime(startedAt);
        return Result;
    }

    /// <param name="folder">An empty folder for the databases.</param>
    protected abstract Task RunCasesAsync(string folder);
}
