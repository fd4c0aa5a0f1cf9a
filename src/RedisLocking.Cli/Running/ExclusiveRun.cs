using System.Runtime.Versioning;
using RedisLocking.Cli.Backends;
using RedisLocking.Cli.Output;
using RedisLocking.Cli.Processes;

namespace RedisLocking.Cli.Running;

/// <summary>Represents one run of <c>redislock run</c>, which waits for the lock and runs the command under it.</summary>
[UnsupportedOSPlatform("windows")]
internal sealed class ExclusiveRun(ILockBackend backend, RunRequest request, Report report, TimeProvider clock) : IDisposable
{
    private readonly CommandSignals _signals = new();

    public void Dispose() => _signals.Dispose();

    /// <summary>Acquires the lock and runs the command.</summary>
    /// <returns>The exit code.</returns>
    public async Task<int> RunAsync()
    {
        using var listener = Signals.Listen(Signals.Forwarded, _signals.OnReceived);
        using var leased = new LeasedCommand(backend, request, _signals, report, clock);
        var lease = await leased.AcquireAsync().ConfigureAwait(false);
        if (lease is null)
        {
            if (_signals.StopSignal is { } signal)
                return ExitCodes.FromSignal(signal);

            throw Conflicts.CreateException(request.Lock);
        }

        var result = await leased.RunAsync(lease).ConfigureAwait(false);
        return result.LostException is null ? result.ExitCode : throw result.LostException;
    }
}
