using System.CommandLine;
using RedisLocking.Cli.Backends;
using RedisLocking.Cli.Output;
using RedisLocking.Cli.Tables;

namespace RedisLocking.Cli.Commands;

/// <summary>Implements <c>redislock waits [prefix]</c>, which lists the callers that wait for a lock while they hold others.</summary>
internal sealed class WaitsCommand
{
    private readonly Argument<string> _prefix = PrefixArgument.Create();

    public Command Create(CommandHost host)
    {
        var command = new Command("waits", "Lists the callers of the .NET library that wait for a lock while they hold others") { _prefix };
        host.SetAction(command, (parsed, backend, report) => ListAsync(parsed.GetValue(_prefix) ?? "", backend, report));
        return command.WithExamples("redislock waits", "redislock waits order: --json");
    }

    private static async Task<int> ListAsync(string prefix, ILockBackend backend, Report report)
    {
        var waits = await backend.ListWaitsAsync(prefix, CancellationToken.None).ConfigureAwait(false);
        if (report.IsInteractive)
            WaitTable.Write(waits);
        else if (report.IsJson)
            report.WriteJson(waits, CommandJson.Default.IReadOnlyListWaitView);
        else
            WaitTable.WriteLines(waits, report.Output);
        return ExitCodes.Success;
    }
}
