using System.CommandLine;
using RedisLocking.Cli.Backends;
using RedisLocking.Cli.Output;

namespace RedisLocking.Cli.Commands;

/// <summary>Implements <c>redislock acquire --key K</c>, which acquires a lease that outlives this process.</summary>
internal sealed class AcquireCommand
{
    private readonly LockOptions _lockOptions = new();

    public Command Create(CommandHost host)
    {
        var command = new Command("acquire", "Acquires a lock and prints the lease handle for renew and release");
        foreach (var option in _lockOptions.Options)
            command.Add(option);
        host.SetAction(command, (parsed, backend, report) => AcquireAsync(_lockOptions.Read(parsed), backend, report, host.Clock));
        return command.WithExamples(
            "REDISLOCK_LEASE=$(redislock acquire --key import --ttl 10m) && export REDISLOCK_LEASE",
            "redislock acquire --key import --ttl 10m --wait 1m --json");
    }

    private static async Task<int> AcquireAsync(LockRequest request, ILockBackend backend, Report report, TimeProvider clock)
    {
        using var interruption = new Interruption();
        try
        {
            await TtlValidator.ValidateAsync(backend, request, clock).ConfigureAwait(false);
            var lease = await backend.AcquireAsync(request, interruption.Token).ConfigureAwait(false);
            if (lease is null)
                throw Conflicts.CreateException(request);

            var result = new LeaseGranted(lease.Handle, lease.Name.Value, lease.Token, lease.Ttl.TotalSeconds);
            report.WriteResult(result, CommandJson.Default.LeaseGranted, () => lease.Handle);
            return ExitCodes.Success;
        }
        catch (OperationCanceledException) when (interruption.Token.IsCancellationRequested)
        {
            return interruption.ExitCode;
        }
    }
}
