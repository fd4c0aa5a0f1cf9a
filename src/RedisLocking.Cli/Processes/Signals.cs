using System.Globalization;
using System.Runtime.InteropServices;
using System.Runtime.Versioning;

namespace RedisLocking.Cli.Processes;

/// <summary>Passes signals to a callback, instead of letting them terminate redislock.</summary>
[UnsupportedOSPlatform("windows")]
internal sealed class Signals : IDisposable
{
    // Ctrl+Z is ignored, because it would suspend redislock and its renewals, while the command continues to run in its separate session.
    private static readonly PosixSignal[] Suppressed = [PosixSignal.SIGTSTP];

    private readonly List<PosixSignalRegistration> _registrations = [];

    private Signals()
    {
    }

    /// <summary>Gets the signals that terminate a program.</summary>
    public static IReadOnlyList<int> Terminating { get; } = [Posix.SigInt, Posix.SigTerm, Posix.SigHup, Posix.SigQuit];

    /// <summary>Gets the terminating signals and the two user-defined signals.</summary>
    public static IReadOnlyList<int> Forwarded { get; } = [.. Terminating, Posix.SigUsr1, Posix.SigUsr2];

    /// <summary>Handles signals until the result is disposed. A signal that was ignored at startup, as with <c>nohup</c>, remains ignored.</summary>
    public static Signals Listen(IEnumerable<int> signals, Action<int> received)
    {
        var ignored = GetIgnored();
        var listener = new Signals();
        foreach (var signal in signals.Where(signal => !ignored.Contains(signal)))
        {
            var registration = PosixSignalRegistration.Create((PosixSignal)signal, context =>
            {
                context.Cancel = true;
                received(signal);
            });
            listener._registrations.Add(registration);
        }

        foreach (var signal in Suppressed)
            listener._registrations.Add(PosixSignalRegistration.Create(signal, context => context.Cancel = true));
        return listener;
    }

    public void Dispose()
    {
        foreach (var registration in _registrations)
            registration.Dispose();
    }

    // Only Linux reports the ignored signals, in a line such as "SigIgn: 0000000000001000". Bit n - 1 represents signal n.
    private static HashSet<int> GetIgnored()
    {
        const string prefix = "SigIgn:";
        if (!OperatingSystem.IsLinux())
            return [];
        var text = File.ReadLines("/proc/self/status").FirstOrDefault(candidate => candidate.StartsWith(prefix, StringComparison.Ordinal));
        if (text is null)
            return [];
        var mask = ulong.Parse(text.AsSpan(prefix.Length).Trim(), NumberStyles.HexNumber, CultureInfo.InvariantCulture);
        return [.. Enumerable.Range(1, 64).Where(signal => (mask & (1UL << (signal - 1))) != 0)];
    }
}
