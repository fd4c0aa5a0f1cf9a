using System.CommandLine;
using RedisLocking.Cli.Backends;
using RedisLocking.Cli.Output;

namespace RedisLocking.Cli.Commands;

/// <summary>Implements <c>redislock release HANDLE</c>, which releases a detached lease.</summary>
internal sealed class ReleaseCommand
{
    private readonly Argument<string> _handle = HandleArgument.Create();

    public Command Create(CommandHost host)
    {
        var command = new Command("release", "Releases a lease") { _handle };
        host.SetAction(command, (parsed, backend, report) => ReleaseAsync(HandleArgument.Read(parsed, _handle), backend, report));
        return command.WithExamples("redislock release    # the handle in REDISLOCK_LEASE", "echo \"$handle\" | redislock release -");
    }

    private static async Task<int> ReleaseAsync(string handle, ILockBackend backend, Report report)
    {
        var wasHeld = await backend.ReleaseAsync(handle, CancellationToken.None).ConfigureAwait(false);
        if (!wasHeld)
            throw CommandException.Lost("the lease had already expired, been released, or been force-released. Another caller might have held the lock since.");
        report.WriteResult(new LeaseReleased(Released: true), CommandJson.Default.LeaseReleased, () => "released");
        return ExitCodes.Success;
    }
}
