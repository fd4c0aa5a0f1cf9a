using System.Runtime.Versioning;
using RedisLocking.Cli.Processes;

namespace RedisLocking.Cli.Running;

/// <summary>Terminates a command and its process group within a time limit.</summary>
[UnsupportedOSPlatform("windows")]
internal static class ProcessGroup
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(10);

    /// <summary>Sends TERM immediately, and KILL when the time limit is reached.</summary>
    /// <returns>True if the group exited without KILL; otherwise, false.</returns>
    public static async Task<bool> TerminateAsync(ChildProcess child, TimeSpan timeLimit, TimeProvider clock)
    {
        var startedAt = clock.GetTimestamp();
        child.Signal(Posix.SigTerm);

        // A suspended process handles signals only after it's resumed.
        child.Signal(Posix.SigCont);
        while (!child.Exited.IsCompleted || child.IsGroupAlive)
        {
            var remaining = timeLimit - clock.GetElapsedTime(startedAt);
            if (remaining <= TimeSpan.Zero)
            {
                child.Signal(Posix.SigKill);
                return false;
            }

            // The exit of the command is reported immediately, but its group must be polled.
            var delay = Task.Delay(remaining < PollInterval ? remaining : PollInterval, clock);
            if (child.Exited.IsCompleted)
                await delay.ConfigureAwait(false);
            else
                await Task.WhenAny(child.Exited, delay).ConfigureAwait(false);
        }
        return true;
    }
}
