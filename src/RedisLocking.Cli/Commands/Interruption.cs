using System.Runtime.Versioning;
using RedisLocking.Cli.Output;
using RedisLocking.Cli.Processes;

namespace RedisLocking.Cli.Commands;

/// <summary>Cancels a command gracefully on a signal, so that a waiter leaves its queue and a live table clears the screen.</summary>
internal sealed class Interruption : IDisposable
{
    // SIGINT has the same number on all systems.
    private const int CancelKey = 2;

    private readonly Lock _gate = new();
    private readonly CancellationTokenSource _interrupted = new();
    private readonly IDisposable _listening;
    private int _signal = CancelKey;
    private bool _isOver;

    public Interruption()
    {
        Token = _interrupted.Token;
        _listening = OperatingSystem.IsWindows() ? OnCancelKey() : OnSignals();
    }

    public CancellationToken Token { get; }

    /// <summary>Gets the exit code for the signal that was received.</summary>
    public int ExitCode => ExitCodes.OfSignal(_signal);

    /// <summary>Cancels the command. Signals arrive on a separate thread, and have no effect after this object is disposed.</summary>
    public void Interrupt(int signal)
    {
        lock (_gate)
        {
            if (_isOver)
                return;
            _signal = signal;

            // Run the callbacks on another thread, because the command can continue in one of them and dispose this object.
            _ = _interrupted.CancelAsync();
        }
    }

    public void Dispose()
    {
        _listening.Dispose();
        lock (_gate)
        {
            _isOver = true;
            _interrupted.Dispose();
        }
    }

    [UnsupportedOSPlatform("windows")]
    private Signals OnSignals() => Signals.Listen(Signals.Ending, Interrupt);

    private System.Runtime.InteropServices.PosixSignalRegistration OnCancelKey() =>
        System.Runtime.InteropServices.PosixSignalRegistration.Create(System.Runtime.InteropServices.PosixSignal.SIGINT, context =>
        {
            context.Cancel = true;
            Interrupt(CancelKey);
        });
}
