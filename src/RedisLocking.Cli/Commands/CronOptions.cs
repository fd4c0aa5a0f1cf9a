using System.CommandLine;
using System.Globalization;
using RedisLocking.Cli.Backends;
using RedisLocking.Cli.Jobs;
using RedisLocking.Cli.Output;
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

    public IEnumerable<Option> Options => [_cron, _zone, _attempts];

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
    public JobRequest? Read(ParseResult parsed, DateTimeOffset now) => (parsed.GetValue(_cron), parsed.GetValue(_zone), parsed.GetValue(_attempts)) switch
    {
        (null, null, null) => null,
        (null, _, _) => throw FailedException.Usage("--time-zone and --attempts need --cron."),
        (_, _, < 1 and int attempts) => throw FailedException.Usage(string.Create(CultureInfo.InvariantCulture, $"--attempts is 1 or more; {attempts} is not.")),
        ({ } cron, var zone, var attempts) => new JobRequest(new Crontab(cron, zone ?? DefaultZone).Near(now), attempts ?? JobOptions.DefaultMaxAttempts),
    };
}
