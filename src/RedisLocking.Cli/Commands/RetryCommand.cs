using System.CommandLine;
using RedisLocking.Cli.Backends;
using RedisLocking.Cli.Output;
using RedisLocking.Cli.Tables;

namespace RedisLocking.Cli.Commands;

/// <summary>Implements <c>redislock retry JOB</c>, which allows one more attempt for the latest occurrence of a job.</summary>
internal sealed class RetryCommand
{
    private readonly Argument<string> _job = new("job") { Description = "The job's name" };

    public Command Create(CommandHost host)
    {
        var command = new Command("retry", "Allows one more attempt for the abandoned occurrence of a job") { _job };
        host.SetAction(command, (parsed, backend, report) => RetryAsync(parsed.GetRequiredValue(_job), backend.Jobs, report));
        return command.WithExamples("redislock retry nightly-report");
    }

    private static async Task<int> RetryAsync(LockName name, IJobBackend backend, Report report)
    {
        var status = await backend.ReadAsync(name, CancellationToken.None).ConfigureAwait(false);
        if (status.LastStarted is not { } occurrence)
            throw CreateRejection($"job '{name}' has no occurrence to retry, because it hasn't started yet or doesn't exist. See 'redislock jobs'.");

        var time = JobTable.FormatTime(occurrence);
        var reason = await backend.RetryAsync(name, occurrence, status.Attempts).ConfigureAwait(false);
        if (reason is not null)
        {
            var advice = occurrence == status.LastCompleted ? " For an extra run of an AddCronJob job, use 'redislock trigger'." : "";
            throw CreateRejection($"job '{name}' cannot be retried for {time}. {reason}{advice}");
        }

        report.WriteResult(
            new RetryAccepted(name.Value, occurrence, status.Attempts + 1),
            CommandJson.Default.RetryAccepted,
            () => $"{name}: retry requested for {time}. An instance that hosts the job with AddCronJob starts it within about a minute. "
                + "For 'redislock run --cron', run the crontab line yourself before the next occurrence. "
                + "With any other scheduler, start that occurrence again.");
        return ExitCodes.Success;
    }

    private static CommandException CreateRejection(string message) => new(ExitCodes.NotRetryable, "not-retryable", message);
}
