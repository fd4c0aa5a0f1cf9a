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

    private static async Task<int> BreakAsync(LockName name, bool sure, ILockBackend backend, Report report)
    {
        var canPrompt = report.IsForPerson && !Console.IsInputRedirected;
        if (!sure && !canPrompt)
        {
            throw FailedException.Usage(
                $"break force-releases lock '{name}', although its holder might still be working. Without a terminal, confirm with --yes.");
        }

        if (await backend.FindLockAsync(name, CancellationToken.None).ConfigureAwait(false) is not { Holders: [var first, ..] } seen)
            throw NothingHeld(name);
        if (!sure && !IsSure(name, seen, report))
            return ExitCodes.Done;

        // The user confirmed the release for the holders that were shown. With --yes, it applies to any holder.
        var broken = await backend.BreakAsync(name, first.LeaseId, CancellationToken.None).ConfigureAwait(false);
        if (broken is null && !sure)
            throw HolderEnded(name);
        broken ??= await backend.BreakAsync(name, leaseId: null, CancellationToken.None).ConfigureAwait(false) ?? throw NothingHeld(name);
        report.Result(
            broken,
            CommandJson.Default.LockBroken,
            () => $"{name}: force-released from {Holders(broken.Holders)}; a resource that has seen the token {broken.Token} rejects their later writes");
        return ExitCodes.Done;
    }

    private static bool IsSure(LockName name, LockSeen seen, Report report)
    {
        report.Output.Write($"{name} is held by {Holders(seen.Holders)}. Force-release it? [y/N] ");
        return Console.ReadLine()?.Trim() is "y" or "Y" or "yes";
    }

    private static FailedException HolderEnded(LockName name) =>
        new(ExitCodes.NothingHeld, "not-held", $"the lease that was shown no longer holds lock '{name}'. Nothing was released.");

    private static FailedException NothingHeld(LockName name) => new(ExitCodes.NothingHeld, "not-held", $"lock '{name}' is not held.");

    private static string Holders(IReadOnlyList<HolderSeen> holders) => string.Join(", ", holders.Select(LockRow.Who));
}
