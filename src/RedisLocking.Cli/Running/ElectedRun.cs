using System.Runtime.Versioning;
using RedisLocking.Cli.Backends;
using RedisLocking.Cli.Output;
using RedisLocking.Cli.Processes;
using RedisLocking.Cli.Values;

namespace RedisLocking.Cli.Running;

/// <summary>
/// Represents one run of <c>redislock elect</c>. It waits for the leadership, runs the command while it's the leader, and campaigns again if the leadership
/// is lost. It retries if the store doesn't respond. It finishes when the command exits or a signal arrives.
/// </summary>
/// <param name="backend">The store of the elections.</param>
/// <param name="request">The command and its election.</param>
/// <param name="exitsOnFailure">Whether to exit if the leadership is lost or the store doesn't respond.</param>
/// <param name="report">Receives the events and notes.</param>
/// <param name="clock">The clock.</param>
[UnsupportedOSPlatform("windows")]
internal sealed class ElectedRun(ILockBackend backend, RunRequest request, bool exitsOnFailure, Report report, TimeProvider clock) : IDisposable
{
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(1);

    private readonly CommandSignals _signals = new();

    public void Dispose() => _signals.Dispose();

    /// <summary>Runs the election until the command exits.</summary>
    /// <returns>The exit code.</returns>
    public async Task<int> RunAsync()
    {
        using var listener = Signals.Listen(Signals.Forwarded, _signals.OnReceived);
        using var leased = new LeasedCommand(backend, request, _signals, report, clock);
        while (true)
        {
            var leadership = await CampaignAsync(leased).ConfigureAwait(false);
            if (leadership is null)
                break;

            var result = await leased.RunAsync(leadership).ConfigureAwait(false);
            if (result.LostException is null)
                return result.ExitCode;
            if (exitsOnFailure)
                throw result.LostException;
            if (_signals.StopSignal is null)
                report.WriteNote($"{result.LostException.Message} redislock is a candidate again.");
        }

        return ExitCodes.FromSignal(_signals.StopSignal!.Value);
    }

    /// <summary>Waits for the leadership. Returns null if a terminating signal arrives.</summary>
    private async Task<AcquiredLease?> CampaignAsync(LeasedCommand leased)
    {
        var hasReported = false;
        while (_signals.StopSignal is null)
        {
            try
            {
                var leadership = await leased.AcquireAsync().ConfigureAwait(false);
                if (leadership is not null)
                    return leadership;
            }
            catch (Exception failure) when (!exitsOnFailure && IsTransient(failure))
            {
                if (!hasReported)
                    report.WriteNote($"{failure.Message} Retrying.");
                hasReported = true;
                await Task.Delay(Backoff.Jitter(RetryDelay), clock, _signals.StopRequested).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }

        return null;
    }

    /// <summary>Determines whether a retry can succeed: the store didn't respond, or the leadership was lost before it could be used.</summary>
    private static bool IsTransient(Exception failure) =>
        failure is LockUnavailableException or LockLostException or CommandException { ExitCode: ExitCodes.Lost };
}
