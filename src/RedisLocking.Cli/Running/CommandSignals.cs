using System.Runtime.Versioning;
using RedisLocking.Cli.Processes;

namespace RedisLocking.Cli.Running;

/// <summary>
/// Handles the signals that redislock receives. If no command is running, a signal cancels the wait. Otherwise, it's forwarded to the command's process
/// group. A second SIGINT kills the group, because the command has ignored the first one.
/// </summary>
[UnsupportedOSPlatform("windows")]
internal sealed class CommandSignals : IDisposable
{
    private readonly Lock _gate = new();
    private readonly CancellationTokenSource _toldToEnd = new();
    private ChildProcess? _child;
    private bool _interrupted;

    /// <summary>
    /// Gets a cancellation token for the first terminating signal. SIGHUP doesn't cancel it while a command runs, because many programs reload their
    /// settings on it.
    /// </summary>
    public CancellationToken ToldToEnd => _toldToEnd.Token;

    /// <summary>Gets the signal that canceled <see cref="ToldToEnd"/>, or null if there was none.</summary>
    public int? First { get; private set; }

    /// <summary>Starts the command. Returns null if a terminating signal has already arrived.</summary>
    public ChildProcess? Begin(Func<ChildProcess> start)
    {
        lock (_gate)
        {
            if (First is not null)
                return null;
            _child = start();
            return _child;
        }
    }

    /// <summary>Stops forwarding signals after the command has exited, because its process ID can be reused.</summary>
    public void End()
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
            if (Signals.Ending.Contains(signal) && (_child is null || signal != Posix.Hup))
                First ??= signal;
        }

        if (First is not null)
            _toldToEnd.Cancel();
    }

    public void Dispose() => _toldToEnd.Dispose();

    private void Forward(ChildProcess child, int signal)
    {
        child.Signal(_interrupted && signal == Posix.Int ? Posix.Kill : signal);
        _interrupted |= signal == Posix.Int;
    }
}
