using System.Globalization;
using System.IO.Pipes;
using System.Runtime.Versioning;
using System.Text;

namespace RedisLocking.Cli.Processes;

/// <summary>
/// Kills the command if redislock itself is killed. A shell waits at a pipe whose other end only redislock has. A line on the pipe
/// means that the command has ended. If the pipe closes without one, redislock has ended, and the shell kills the whole group.
/// </summary>
/// <remarks>
/// A parent-death signal would reach only the command and not its children, exists only on Linux, and depends on the thread that
/// started the command. One gap remains: if SIGKILL arrives in the microseconds between the start of the command and
/// <see cref="Guard"/>, the command runs on. A parent-death signal has the same gap.
/// </remarks>
[UnsupportedOSPlatform("windows")]
internal sealed class Watchdog : IDisposable
{
    // The script does not contain the word redislock, because a kill by pattern would end it too.
    private const string Script = "read -r ready && read -r group && { read -r ended || kill -s KILL -- \"-$group\"; }";

    private readonly AnonymousPipeServerStream _pipe;
    private bool _guards;

    private Watchdog(AnonymousPipeServerStream pipe) => _pipe = pipe;

    public static Watchdog Start()
    {
        var pipe = new AnonymousPipeServerStream(PipeDirection.Out, HandleInheritability.None);
        using var spawn = new Spawn().WithInput(pipe.ClientSafePipeHandle).WithAllSignalsBlocked();
        var (_, error, _) = spawn.Start("/bin/sh", OriginalBytes.Encode(["sh", "-c", Script]), OriginalBytes.Encode(["PATH=/usr/bin:/bin"]));
        pipe.DisposeLocalCopyOfClientHandle();
        if (error == 0)
        {
            // The first write compiles the code, so that the important one is fast.
            var watchdog = new Watchdog(pipe);
            watchdog.Say("ready");
            return watchdog;
        }
        pipe.Dispose();
        throw new InvalidOperationException($"/bin/sh, which ends the command when redislock is killed, could not be started (errno {error.ToString(CultureInfo.InvariantCulture)}).");
    }

    /// <summary>From now on, this group does not outlive redislock.</summary>
    public void Guard(int group)
    {
        Say(group.ToString(CultureInfo.InvariantCulture));
        _guards = true;
    }

    /// <summary>The command has ended or was never started. Processes that it left running on purpose keep running.</summary>
    public void Dispose()
    {
        if (_guards)
            Say("ended");
        _pipe.Dispose();
    }

    private void Say(string line)
    {
        try
        {
            _pipe.Write(Encoding.ASCII.GetBytes(line + "\n"));
        }
        catch (IOException)
        {
            // The watchdog was killed. The command continues without it.
        }
    }
}
