using System.CommandLine;
using RedisLocking.Cli.Backends;
using RedisLocking.Cli.Output;
using RedisLocking.Cli.Values;

namespace RedisLocking.Cli.Commands;

/// <summary>Implements <c>redislock renew HANDLE</c>, which renews a detached lease.</summary>
internal sealed class RenewCommand
{
    private readonly Argument<string> _handle = HandleArgument.Create();

    public Command Create(CommandHost host)
    {
        var command = new Command("renew", "Renews a lease, which resets its TTL") { _handle };
        host.SetAction(command, (parsed, backend, report) => RenewAsync(HandleArgument.Read(parsed, _handle), backend, report));
        return command.WithExamples("redislock renew    # the handle in REDISLOCK_LEASE");
    }

    private static async Task<int> RenewAsync(string handle, ILockBackend backend, Report report)
    {
        var isRenewed = await backend.RenewAsync(handle, CancellationToken.None).ConfigureAwait(false);
        LeaseView? lease = null;
        if (isRenewed)
            lease = await backend.FindLeaseAsync(handle, CancellationToken.None).ConfigureAwait(false);

        if (lease is null)
            throw CommandException.Lost("the lease is no longer valid. It expired, was released, or was force-released. Another caller might hold the lock.");

        report.WriteResult(
            lease,
            CommandJson.Default.LeaseView,
            () => $"{lease.Name}: renewed, expires in {DurationText.FormatRounded(TimeSpan.FromSeconds(lease.ExpiresIn))}");
        return ExitCodes.Success;
    }
}
