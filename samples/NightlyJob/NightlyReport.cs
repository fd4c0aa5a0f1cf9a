using RedisLocking.Jobs;

namespace NightlyJob;

/// <summary>One instance writes the report of each night. If that instance dies first, another one starts again.</summary>
public sealed class NightlyReport(ILogger<NightlyReport> logger) : ICronJob
{
    public async Task RunAsync(JobRun run, CancellationToken cancellationToken)
    {
        await Task.Delay(TimeSpan.FromSeconds(2), cancellationToken);
        logger.LogInformation("Wrote the report of {Night:u} under token {Token}", run.Occurrence, run.FencingToken);
    }
}
