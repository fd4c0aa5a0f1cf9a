using System.CommandLine;
using RedisLocking.Cli.Backends;
using RedisLocking.Cli.Output;
using RedisLocking.Cli.Tables;

namespace RedisLocking.Cli.Commands;

/// <summary>Implements <c>redislock watch [prefix]</c>, which shows a live table of the locks, or one line for each event.</summary>
internal sealed class WatchCommand
{
    private static readonly TimeSpan DefaultInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan MinInterval = TimeSpan.FromMilliseconds(50);

    private readonly Argument<string> _prefix = PrefixArgument.Create();

    private readonly Option<string> _interval = new("--interval")
    {
        Description = "How often to read the locks: 50ms or more (default: 1s). It does not apply to events from a lock service, which are streamed",
        HelpName = "duration",
    };

    public Command Create(CommandHost host)
    {
        var command = new Command("watch", "Shows a live table of the locks on a terminal, and otherwise one line for each event") { _prefix, _interval };
        host.SetAction(command, (parsed, backend, report) => WatchAsync(parsed, backend, report, host.Clock));
        return command.WithExamples("redislock watch nightly-", "redislock watch --json | jq -r 'select(.type == \"granted\").name'");
    }

    private async Task<int> WatchAsync(ParseResult parsed, ILockBackend backend, Report report, TimeProvider clock)
    {
        var interval = CommonLeaseOptions.GetDuration(parsed, _interval, DefaultInterval);
        if (interval < MinInterval)
            throw CommandException.Usage($"--interval must be 50ms or more, but is '{parsed.GetValue(_interval)}'.");

        var prefix = parsed.GetValue(_prefix) ?? "";
        using var interruption = new Interruption();
        try
        {
            if (report.IsInteractive)
            {
                await LiveLockTable.ShowAsync(token => LockList.ReadAsync(backend, prefix, token), interval, clock, interruption.Token).ConfigureAwait(false);
            }
            else
            {
                await WriteEventsAsync(backend.WatchAsync(prefix, interval, interruption.Token), report).ConfigureAwait(false);
            }

            return ExitCodes.Success;
        }
        catch (OperationCanceledException) when (interruption.Token.IsCancellationRequested)
        {
            return interruption.ExitCode;
        }
    }

    private static async Task WriteEventsAsync(IAsyncEnumerable<EventView> events, Report report)
    {
        await foreach (var lockEvent in events.ConfigureAwait(false))
            report.WriteResult(lockEvent, CommandJson.Default.EventView, () => FormatEvent(lockEvent));
    }

    // LockName escapes control characters, so that a tab or a line break in a name doesn't split the line.
    private static string FormatEvent(EventView lockEvent) =>
        string.Join('\t', lockEvent.At.ToString("O"), lockEvent.Type, new LockName(lockEvent.Name), TerminalText.Escape(lockEvent.Owner ?? ""));
}
