using System.Runtime.InteropServices;
using System.Runtime.Versioning;
using RedisLocking.Cli.Output;

namespace RedisLocking.Cli.Processes;

/// <summary>
/// Reaps every child process, so that no zombies remain. If redislock is PID 1 in a container, it also inherits and reaps orphaned processes.
/// </summary>
/// <remarks>Other code in this process must not wait for child processes. For example, .NET's <c>Process</c> would miss its child's exit.</remarks>
[UnsupportedOSPlatform("windows")]
internal static class ChildReaper
{
    private const int AnyChild = -1;
    private const int NoHang = 1;

    private static readonly Lock Gate = new();
    private static readonly Dictionary<int, TaskCompletionSource<int>> ExitsByPid = [];
    private static bool _isThreadRunning;

    /// <summary>Starts a process.</summary>
    /// <returns>The process ID, an errno or 0, and a task for the exit code. If a signal terminated the process, it's 128 plus the signal number.</returns>
    public static (int Pid, int Error, Task<int> Exited) Start(Func<(int Pid, int Error)> spawn)
    {
        // Hold the lock, so that the process is registered before its exit is handled.
        lock (Gate)
        {
            var (pid, error) = spawn();
            if (error != 0)
                return (pid, error, Task.FromResult(0));

            var exited = new TaskCompletionSource<int>(TaskCreationOptions.RunContinuationsAsynchronously);
            ExitsByPid[pid] = exited;
            if (!_isThreadRunning)
                new Thread(WaitForAll) { IsBackground = true, Name = "Child process reaper" }.Start();
            _isThreadRunning = true;
            return (pid, error, exited.Task);
        }
    }

    // The thread stops when there are no children. There are no other descendants then, so no orphans can appear until the next child starts.
    private static void WaitForAll()
    {
        while (true)
        {
            var (pid, status) = Wait(options: 0);
            lock (Gate)
            {
                if (pid < 0)
                    (pid, status) = Wait(NoHang); // A child might have been started in the meantime.
                if (pid < 0)
                {
                    _isThreadRunning = false;
                    foreach (var missed in ExitsByPid.Values)
                        missed.SetException(new InvalidOperationException($"The exit of a child process was missed: {Marshal.GetLastPInvokeErrorMessage()}."));
                    ExitsByPid.Clear();
                    return;
                }

                if (ExitsByPid.Remove(pid, out var exited))
                    exited.SetResult(ToExitCode(status));
            }
        }
    }

    /// <summary>Waits for the next child to exit. The process ID is -1 if there are no children.</summary>
    private static (int Pid, int Status) Wait(int options)
    {
        int pid, status;
        do
            pid = Posix.Wait(AnyChild, out status, options);
        while (pid < 0 && Marshal.GetLastPInvokeError() == Posix.Interrupted);
        return (pid, status);
    }

    private static int ToExitCode(int status)
    {
        // The low seven bits are the signal, and the next byte is the exit code.
        var signal = status & 0x7F;
        return signal != 0 ? ExitCodes.FromSignal(signal) : (status >> 8) & 0xFF;
    }
}
