using RedisLocking.Jobs;

namespace NightlyJob;

/// <summary>Writes the nightly report on one instance. If that instance crashes before it finishes, another instance runs the job again.</summary>
public sealed class NightlyReport(ILogger<NightlyReport> logger) : ICronJob
{
    public async Task RunAsync(JobRun run, CancellationToken cancellationToken)
    {
        await Task.Delay(TimeSpan.FromSeconds(2), cancellationToken);
        logger.LogInformation("Wrote the report for {Night:u} with fencing token {Token}", run.Occurrence, run.FencingToken);
    }
}
