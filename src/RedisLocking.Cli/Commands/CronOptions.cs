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

/// <summary>The options that make a command run once for each occurrence of a schedule.</summary>
internal sealed class CronOptions
{
    // Not the zone of the machine: hosts in different zones would each run the job at their own time, and nothing would report it.
    private const string DefaultZone = "UTC";

    private readonly Option<string> _cron = new("--cron")
    {
        Description = "The schedule by which cron starts redislock, such as '0 2 * * *'. One host runs the command for each occurrence, and the others wait to take over",
        HelpName = "expression",
    };

    private readonly Option<string> _zone = new("--time-zone") { Description = $"The time zone of --cron, such as Europe/Berlin (default: {DefaultZone})", HelpName = "zone" };
    private readonly Option<int?> _attempts = new("--attempts") { Description = "How many hosts may try one occurrence of --cron (default: 3)", HelpName = "n" };

    private readonly Option<string> _application = new("--application")
    {
        Description = "A name for the work of --cron, if the hosts run it with different commands (default: a digest of the command and its folder)",
        HelpName = "name",
    };

    public IEnumerable<Option> Options => [_cron, _zone, _attempts, _application];

    /// <exception cref="FailedException">The lock is not a plain mutex.</exception>
    public static void RefuseUnfit(LockRequest request)
    {
        if (request.Kind != RequestKind.Exclusive)
            throw FailedException.Usage("--cron cannot be used with --mode or --permits, because one host runs a job.");
        if (request.MinHold > TimeSpan.Zero)
            throw FailedException.Usage("--cron cannot be used with --min-hold. Late hosts skip the occurrence without it, and it would delay a host that takes over.");
    }

    /// <summary>Returns null without <c>--cron</c>.</summary>
    /// <exception cref="FailedException">A value is invalid, or no occurrence is near.</exception>
    public JobRequest? Read(ParseResult parsed, IReadOnlyList<string> command, DateTimeOffset now)
    {
        var (zone, attempts, application) = (parsed.GetValue(_zone), parsed.GetValue(_attempts), parsed.GetValue(_application));
        if (parsed.GetValue(_cron) is not { } cron)
        {
            return (zone, attempts, application) is (null, null, null)
                ? null
                : throw FailedException.Usage("--application, --time-zone and --attempts need --cron.");
        }

        if (attempts < 1)
            throw FailedException.Usage(string.Create(CultureInfo.InvariantCulture, $"--attempts is 1 or more; {attempts} is not."));

        var crontab = new Crontab(cron, zone ?? DefaultZone);
        var scheduler = ReadScheduler(application ?? NameOf(command)) with { Schedule = crontab.Text };
        return new JobRequest(crontab.Near(now), attempts ?? JobOptions.DefaultMaxAttempts, scheduler);
    }

    // The arguments may contain a secret, so only a short digest is stored. The folder gives "./cleanup.sh" its meaning.
    private static string NameOf(IReadOnlyList<string> command)
    {
        var digest = SHA256.HashData(Encoding.UTF8.GetBytes(string.Join('\0', command.Append(FindFolder()))));
        return $"{JobSchedulers.Label(Path.GetFileName(command is [var program, ..] ? program : ""))} #{Convert.ToHexStringLower(digest, 0, 3)}";
    }

    private static string FindFolder()
    {
        try
        {
            return Directory.GetCurrentDirectory();
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return ""; // A command can run in a folder that was deleted.
        }
    }

    private static JobScheduler ReadScheduler(string application)
    {
        try
        {
            return new JobScheduler(application);
        }
        catch (ArgumentException)
        {
            throw FailedException.Usage($"--application is 1 to {JobScheduler.MaxLength} characters, not blank and without control characters.");
        }
    }
}
