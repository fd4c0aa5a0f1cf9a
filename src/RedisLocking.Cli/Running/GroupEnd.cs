using System.Runtime.Versioning;
using RedisLocking.Cli.Processes;

namespace RedisLocking.Cli.Running;

/// <summary>Terminates a command and its process group within a time limit.</summary>
[UnsupportedOSPlatform("windows")]
internal static class GroupEnd
{
    private static readonly TimeSpan Look = TimeSpan.FromMilliseconds(10);

    /// <summary>Sends TERM immediately, and KILL when the time limit is reached.</summary>
    /// <returns>Whether the group exited without KILL.</returns>
    public static async Task<bool> EndAsync(ChildProcess child, TimeSpan within, TimeProvider clock)
    {
        var began = clock.GetTimestamp();
        child.Signal(Posix.Term);

        // A suspended process handles signals only after it's resumed.
        child.Signal(Posix.Continue);
        while (!child.Exited.IsCompleted || child.IsGroupAlive)
        {
            var left = within - clock.GetElapsedTime(began);
            if (left <= TimeSpan.Zero)
            {
                child.Signal(Posix.Kill);
                return false;
            }

            // The exit of the command is reported immediately, but its group must be polled.
            var pause = Task.Delay(left < Look ? left : Look, clock);
            await (child.Exited.IsCompleted ? pause : Task.WhenAny(child.Exited, pause)).ConfigureAwait(false);
        }
        return true;
    }
}
