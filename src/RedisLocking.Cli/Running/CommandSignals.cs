using System.Runtime.Versioning;
using RedisLocking.Cli.Processes;

namespace RedisLocking.Cli.Running;

/// <summary>
/// Handles the signals that redislock receives. If no command is running, a terminating signal cancels the wait for the lock. While a command runs,
/// signals are forwarded to its process group. A second SIGINT kills the group, because the command has ignored the first one.
/// </summary>
[UnsupportedOSPlatform("windows")]
internal sealed class CommandSignals : IDisposable
{
    private readonly Lock _gate = new();
    private readonly CancellationTokenSource _stopRequested = new();
    private ChildProcess? _child;
    private bool _wasInterrupted;

    /// <summary>
    /// Gets a cancellation token that is canceled when the first terminating signal arrives. SIGHUP doesn't cancel it while a command runs, because many
    /// programs treat SIGHUP as a request to reload their settings.
    /// </summary>
    public CancellationToken StopRequested => _stopRequested.Token;

    /// <summary>Gets the signal that canceled <see cref="StopRequested"/>, or null if there was none.</summary>
    public int? StopSignal { get; private set; }

    /// <summary>Starts the command. Returns null if a terminating signal has already arrived.</summary>
    public ChildProcess? StartChild(Func<ChildProcess> start)
    {
        lock (_gate)
        {
            if (StopSignal is not null)
                return null;
            _child = start();
            return _child;
        }
    }

    /// <summary>Stops forwarding signals after the command has exited, because its process ID can be reused.</summary>
    public void OnChildExited()
    {
        lock (_gate)
            _child = null;
    }

    public void OnReceived(int signal)
    {
        lock (_gate)
        {
            if (_child is { } child)
                Forward(child, signal);
            var isReloadRequest = _child is not null && signal == Posix.SigHup;
            if (Signals.Terminating.Contains(signal) && !isReloadRequest)
                StopSignal ??= signal;
        }

        if (StopSignal is not null)
            _stopRequested.Cancel();
    }

    public void Dispose() => _stopRequested.Dispose();

    private void Forward(ChildProcess child, int signal)
    {
        var isSecondInterrupt = _wasInterrupted && signal == Posix.SigInt;
        child.Signal(isSecondInterrupt ? Posix.SigKill : signal);
        if (signal == Posix.SigInt)
            _wasInterrupted = true;
    }
}
