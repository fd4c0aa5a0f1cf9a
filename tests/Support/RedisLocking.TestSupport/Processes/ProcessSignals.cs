using System.Globalization;
using System.Runtime.InteropServices;

namespace RedisLocking.TestSupport;

/// <summary>Sends POSIX signals to a process.</summary>
public static partial class ProcessSignals
{
    private const int SigQuit = 3;
    private const int SigTerm = 15;

    private static readonly int SigStop = OperatingSystem.IsMacOS() ? 17 : 19;
    private static readonly int SigCont = OperatingSystem.IsMacOS() ? 19 : 18;

    /// <summary>Sends SIGSTOP. On Linux, also waits until the process has stopped.</summary>
    public static void Pause(int processId)
    {
        Send(processId, SigStop);

        // The signal is delivered asynchronously, so the process can still be running when kill returns.
        if (OperatingSystem.IsLinux() && !SpinWait.SpinUntil(() => IsStopped(processId), TestTimeouts.LongOperation))
            throw new TimeoutException($"Process {processId} was sent SIGSTOP and still runs after {TestTimeouts.LongOperation.TotalSeconds} s.");
    }

    /// <summary>Resumes the process by sending SIGCONT.</summary>
    public static void Resume(int processId) => Send(processId, SigCont);

    /// <summary>Requests an immediate exit by sending SIGQUIT.</summary>
    internal static void Quit(int processId) => Send(processId, SigQuit);

    /// <summary>Requests a graceful shutdown by sending SIGTERM.</summary>
    public static void Terminate(int processId) => Send(processId, SigTerm);

    // The state is the first field after the program's name, which is in parentheses.
    private static bool IsStopped(int processId)
    {
        var stat = File.ReadAllText($"/proc/{processId.ToString(CultureInfo.InvariantCulture)}/stat");
        return stat[stat.LastIndexOf(')') + 2] == 'T';
    }

    private static void Send(int processId, int signal)
    {
        if (Kill(processId, signal) != 0)
            throw new InvalidOperationException($"Signal {signal} to process {processId} failed with errno {Marshal.GetLastPInvokeError()}.");
    }

    [LibraryImport("libc", EntryPoint = "kill", SetLastError = true)]
    private static partial int Kill(int pid, int signal);
}
