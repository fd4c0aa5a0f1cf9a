using System.CommandLine;
using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using RedisLocking.Cli.Backends;
using RedisLocking.Cli.Jobs;
using RedisLocking.Cli.Output;
using RedisLocking.Core.Locks.Jobs;
using RedisLocking.Jobs;

namespace RedisLocking.Cli.Commands;

/// <summary>Defines the options that run a command once for each occurrence of a schedule.</summary>
internal sealed class CronOptions
{
    // The default isn't the local time zone, because hosts in different zones would silently run the job at different times.
    private const string DefaultZone = "UTC";

    private readonly Option<string> _cron = new("--cron")
    {
        Description =
            "The schedule on which cron starts redislock, such as '0 2 * * *'. One host runs the command for each occurrence, and the others wait to take over",
        HelpName = "expression",
    };

    private readonly Option<string> _zone = new("--time-zone")
    {
        Description = $"The time zone of --cron, such as Europe/Berlin (default: {DefaultZone})",
        HelpName = "zone",
    };

    private readonly Option<int?> _attempts = new("--attempts")
    {
        Description = "The maximum number of attempts for one occurrence of --cron (default: 3)",
        HelpName = "n",
    };

    private readonly Option<string> _application = new("--application")
    {
        Description = "A name for the --cron job, if the hosts run it with different commands (default: a hash of the command and its working directory)",
        HelpName = "name",
    };

    public IEnumerable<Option> Options => [_cron, _zone, _attempts, _application];

    /// <summary>Validates that the lock can be used for a scheduled job.</summary>
    /// <exception cref="CommandException">The lock is not a plain mutex.</exception>
    public static void ValidateLock(LockRequest request)
    {
        if (request.Kind != RequestKind.Exclusive)
            throw CommandException.Usage("--cron cannot be used with --mode or --permits, because one host runs a job.");
        if (request.MinHold > TimeSpan.Zero)
        {
            throw CommandException.Usage(
                "--cron cannot be used with --min-hold. Late hosts already skip the occurrence, and --min-hold would delay a host that takes over.");
        }
    }

    /// <summary>Reads the job options. Returns null if <c>--cron</c> isn't specified. The job record is read only if no occurrence is due.</summary>
    /// <exception cref="CommandException">A value is invalid, or no occurrence is due or has a requested retry.</exception>
    public async Task<JobRequest?> ReadAsync(ParseResult parsed, IReadOnlyList<string> command, DateTimeOffset now, Func<Task<JobStatus>> readRecord)
    {
        var zone = parsed.GetValue(_zone);
        var attempts = parsed.GetValue(_attempts);
        var application = parsed.GetValue(_application);
        if (parsed.GetValue(_cron) is not { } cron)
        {
            if (zone is not null || attempts is not null || application is not null)
                throw CommandException.Usage("--application, --time-zone and --attempts require --cron.");

            return null;
        }

        if (attempts < 1)
            throw CommandException.Usage(string.Create(CultureInfo.InvariantCulture, $"--attempts must be 1 or more, but is {attempts}."));

        var crontab = new Crontab(cron, zone ?? DefaultZone);
        var scheduler = CreateScheduler(application ?? GetDefaultApplication(command)) with { Schedule = crontab.Text };
        var occurrence = crontab.FindOccurrence(now);
        occurrence ??= await GetRequestedRetryAsync(crontab, now, readRecord).ConfigureAwait(false);
        return new JobRequest(occurrence, attempts ?? JobOptions.DefaultMaxAttempts, scheduler);
    }

    // A mistimed start is a usage error even during an outage, so that its exit code doesn't depend on the store.
    private static async Task<Occurrence> GetRequestedRetryAsync(Crontab crontab, DateTimeOffset now, Func<Task<JobStatus>> readRecord)
    {
        JobStatus status;
        try
        {
            status = await readRecord().ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is LockUnavailableException or CommandException)
        {
            throw CommandException.Usage($"{crontab.DescribeMistimedStart(now)} It is unknown whether a retry was requested: {failure.Message}");
        }

        return crontab.FindRequestedRetry(status) ?? throw CommandException.Usage(crontab.DescribeMistimedStart(now));
    }

    // The arguments can contain a secret, so only a short hash is stored. The directory is included, because "./cleanup.sh" depends on it.
    private static string GetDefaultApplication(IReadOnlyList<string> command)
    {
        const int HashBytes = 3;

        var identity = string.Join('\0', command.Append(GetWorkingDirectory()));
        var digest = SHA256.HashData(Encoding.UTF8.GetBytes(identity));
        var programName = Path.GetFileName(command is [var program, ..] ? program : "");
        return $"{JobSchedulers.Sanitize(programName)} #{Convert.ToHexStringLower(digest, 0, HashBytes)}";
    }

    private static string GetWorkingDirectory()
    {
        try
        {
            return Directory.GetCurrentDirectory();
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return ""; // A command can run in a directory that was deleted.
        }
    }

    private static JobScheduler CreateScheduler(string application)
    {
        try
        {
            return new JobScheduler(application);
        }
        catch (ArgumentException)
        {
            throw CommandException.Usage(
                $"--application must have 1 to {JobScheduler.MaxLength} characters, must not be blank, and must not contain control characters.");
        }
    }
}
