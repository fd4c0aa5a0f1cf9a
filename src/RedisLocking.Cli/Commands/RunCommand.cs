using System.CommandLine;
using RedisLocking.Cli.Backends;
using RedisLocking.Cli.Output;
using RedisLocking.Cli.Running;
using RedisLocking.Jobs;

namespace RedisLocking.Cli.Commands;

/// <summary>Implements <c>redislock run --key K -- command</c>, which runs a command under a lock.</summary>
internal sealed class RunCommand
{
    public const string Name = "run";

    private readonly LockOptions _lockOptions = new();
    private readonly CronOptions _cronOptions = new();
    private readonly CommandOptions _commandOptions = new("redislock run --key nightly-report -- ./report.sh");

    public Command Create(CommandHost host)
    {
        var command = new Command(Name, "Runs a command while it holds a lock") { _commandOptions.CommandArgument };
        foreach (var option in _lockOptions.Options.Append(_commandOptions.GraceOption).Concat(_cronOptions.Options))
            command.Add(option);
        host.SetAction(command, (parsed, backend, report) => RunAsync(parsed, backend, report, host.Clock));
        return command.WithExamples(
            "redislock run --key nightly-report -- ./report.sh",
            "redislock run --key deploy --wait 10m --ttl 1m -- make deploy",
            "redislock run --key mailer --permits 3 --wait forever -- ./send.sh",
            "redislock run --key nightly-report --cron \"0 2 * * *\" --time-zone Europe/Berlin -- ./report.sh");
    }

    private async Task<int> RunAsync(ParseResult parsed, ILockBackend backend, Report report, TimeProvider clock)
    {
        if (OperatingSystem.IsWindows())
            throw CommandOptions.CreateWindowsNotSupportedException(Name);

        var job = await _cronOptions.ReadAsync(parsed, _commandOptions.GetCommandLine(parsed), clock.GetUtcNow(), ReadJobRecordAsync).ConfigureAwait(false);

        // By default, a cron job waits for the lock for one interval of its schedule, after which cron starts another redislock process. Otherwise, waiting
        // processes would accumulate while the job hangs.
        var request = _commandOptions.Read(parsed, _ => _lockOptions.Read(parsed, defaultWait: job?.Occurrence.UntilNext ?? TimeSpan.Zero));
        if (job is not null)
            CronOptions.ValidateLock(request.Lock);
        await TtlValidator.ValidateAsync(backend, request.Lock, clock).ConfigureAwait(false);
        if (job is null)
        {
            using var run = new ExclusiveRun(backend, request, report, clock);
            return await run.RunAsync().ConfigureAwait(false);
        }

        using var scheduled = new ScheduledRun(backend, request, job, report, clock);
        return await scheduled.RunAsync().ConfigureAwait(false);

        Task<JobStatus> ReadJobRecordAsync() => backend.Jobs.ReadAsync(_lockOptions.Read(parsed, defaultWait: TimeSpan.Zero).Name, CancellationToken.None);
    }
}
