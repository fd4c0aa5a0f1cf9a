using System.Runtime.InteropServices;
using System.Runtime.Versioning;
using RedisLocking.Cli.Output;
using RedisLocking.Cli.Processes;

namespace RedisLocking.Cli.Commands;

/// <summary>Cancels a command gracefully on a signal, so that a waiter leaves its queue and a live table clears the screen.</summary>
internal sealed class Interruption : IDisposable
{
    // SIGINT has the same number on all systems.
    private const int SigInt = 2;

    private readonly Lock _gate = new();
    private readonly CancellationTokenSource _interrupted = new();
    private readonly IDisposable _registration;
    private int _signal = SigInt;
    private bool _isDisposed;

    public Interruption()
    {
        Token = _interrupted.Token;
        _registration = OperatingSystem.IsWindows() ? RegisterCancelKey() : RegisterSignals();
    }

    public CancellationToken Token { get; }

    /// <summary>Gets the exit code for the signal that was received.</summary>
    public int ExitCode => ExitCodes.FromSignal(_signal);

    /// <summary>Cancels the command. Signals arrive on a separate thread, and have no effect after this object is disposed.</summary>
    public void Interrupt(int signal)
    {
        lock (_gate)
        {
            if (_isDisposed)
                return;
            _signal = signal;

            // Run the callbacks on another thread, because the command can continue in one of them and dispose this object.
            _ = _interrupted.CancelAsync();
        }
    }

    public void Dispose()
    {
        _registration.Dispose();
        lock (_gate)
        {
            _isDisposed = true;
            _interrupted.Dispose();
        }
    }

    [UnsupportedOSPlatform("windows")]
    private Signals RegisterSignals() => Signals.Listen(Signals.Terminating, Interrupt);

    private PosixSignalRegistration RegisterCancelKey() =>
        PosixSignalRegistration.Create(PosixSignal.SIGINT, context =>
        {
            context.Cancel = true;
            Interrupt(SigInt);
        });
}
