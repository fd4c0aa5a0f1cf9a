using System.CommandLine;
using RedisLocking.Cli.Backends;
using RedisLocking.Cli.Output;
using RedisLocking.Cli.Tables;

namespace RedisLocking.Cli.Commands;

/// <summary>Implements <c>redislock break KEY</c>, which force-releases a lock.</summary>
internal sealed class BreakCommand
{
    private readonly Argument<string> _key = new("key") { Description = "The lock's name" };
    private readonly Option<bool> _yes = new("--yes", "-y") { Description = "Skip the confirmation prompt. Required if there is no terminal" };

    public Command Create(CommandHost host)
    {
        var command = new Command("break", "Force-releases a lock. The holders' code continues to run until it detects the loss") { _key, _yes };
        host.SetAction(command, (parsed, backend, report) => BreakAsync(parsed.GetRequiredValue(_key), parsed.GetValue(_yes), backend, report));
        return command.WithExamples("redislock break nightly-report", "redislock break nightly-report --yes --json");
    }

    private static async Task<int> BreakAsync(LockName name, bool skipPrompt, ILockBackend backend, Report report)
    {
        var canPrompt = report.IsInteractive && !Console.IsInputRedirected;
        if (!skipPrompt && !canPrompt)
        {
            throw CommandException.Usage("break force-releases the lock, although its holder might still be working. Without a terminal, confirm with --yes.");
        }

        var current = await backend.FindLockAsync(name, CancellationToken.None).ConfigureAwait(false);
        if (current is not { Holders: [var firstHolder, ..] })
            throw CreateNotHeldException(name);
        if (!skipPrompt)
        {
            var isConfirmed = Confirm(name, current, report);
            if (!isConfirmed)
                return ExitCodes.Success;
        }

        // The user confirmed the release only for the holders that were shown, so release the lock only if the first of them still holds it. If it
        // doesn't and --yes was specified, release the lock regardless of its current holder.
        var result = await backend.BreakAsync(name, firstHolder.LeaseId, CancellationToken.None).ConfigureAwait(false);
        if (result is null)
        {
            if (!skipPrompt)
                throw CreateHolderChangedException(name);

            result = await backend.BreakAsync(name, leaseId: null, CancellationToken.None).ConfigureAwait(false);
            if (result is null)
                throw CreateNotHeldException(name);
        }

        report.WriteResult(
            result,
            CommandJson.Default.BreakResult,
            () => $"{name}: force-released from {FormatHolders(result.Holders)}; a resource that has seen the token {result.Token} rejects their later writes");
        return ExitCodes.Success;
    }

    private static bool Confirm(LockName name, LockView current, Report report)
    {
        report.Output.Write($"{name} is held by {FormatHolders(current.Holders)}. Force-release it? [y/N] ");
        return Console.ReadLine()?.Trim() is "y" or "Y" or "yes";
    }

    private static CommandException CreateHolderChangedException(LockName name) =>
        new(ExitCodes.NotHeld, "not-held", $"the lease that was shown no longer holds lock '{name}'. Nothing was released.");

    private static CommandException CreateNotHeldException(LockName name) => new(ExitCodes.NotHeld, "not-held", $"lock '{name}' is not held.");

    private static string FormatHolders(IReadOnlyList<HolderView> holders) => string.Join(", ", holders.Select(LockRow.FormatHolder));
}
