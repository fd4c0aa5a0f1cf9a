using System.CommandLine;
using RedisLocking.Cli.Backends;
using RedisLocking.Cli.Output;

namespace RedisLocking.Cli.Commands;

/// <summary>Implements <c>redislock trigger JOB</c>, which requests one extra run of a job.</summary>
internal sealed class TriggerCommand
{
    private readonly Argument<string> _job = new("job") { Description = "The job's name" };

    public Command Create(CommandHost host)
    {
        var command = new Command("trigger", "Runs a job now, in addition to its schedule, if an application hosts it with AddCronJob") { _job };
        host.SetAction(command, (parsed, backend, report) => TriggerAsync(parsed.GetRequiredValue(_job), backend.Jobs, report));
        return command.WithExamples("redislock trigger nightly-report");
    }

    private static async Task<int> TriggerAsync(LockName name, IJobBackend backend, Report report)
    {
        // With the count, a proxy that resends the request can't cause a second run.
        var status = await backend.ReadAsync(name, CancellationToken.None).ConfigureAwait(false);
        var reason = await backend.RequestRunAsync(name, status.RequestedRunCount).ConfigureAwait(false);
        if (reason is not null)
            throw new CommandException(ExitCodes.NotRunnable, "not-runnable", $"a run of job '{name}' cannot be requested. {reason}");

        report.WriteResult(
            new TriggerAccepted(name.Value),
            CommandJson.Default.TriggerAccepted,
            () => $"{name}: run requested. An instance starts it within about a minute, or after the run that is in progress. "
                + "The request expires after an hour. See 'redislock jobs' for its state.");
        return ExitCodes.Success;
    }
}
