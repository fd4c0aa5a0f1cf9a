using System.Globalization;
using System.IO.Pipes;
using System.Runtime.Versioning;
using System.Text;

namespace RedisLocking.Cli.Processes;

/// <summary>
/// Kills the user's command if redislock is killed. The watchdog is a separate shell process that reads from a pipe that only redislock can write to.
/// When the command exits, redislock writes a final line to the pipe. If the pipe closes without that line, redislock has died, and the shell kills the
/// command's process group.
/// </summary>
/// <remarks>
/// A parent-death signal would reach only the command and not its children, exists only on Linux, and depends on the thread that started the command. One
/// race remains: if SIGKILL arrives in the microseconds between the start of the command and <see cref="Guard"/>, the command continues to run. A
/// parent-death signal has the same race.
/// </remarks>
[UnsupportedOSPlatform("windows")]
internal sealed class Watchdog : IDisposable
{
    // The script must not contain the word redislock, or killing redislock by pattern would also kill the watchdog.
    private const string Script = "read -r ready && read -r group && { read -r ended || kill -s KILL -- \"-$group\"; }";

    private readonly AnonymousPipeServerStream _pipe;
    private bool _isGuarding;

    private Watchdog(AnonymousPipeServerStream pipe) => _pipe = pipe;

    public static Watchdog Start()
    {
        var pipe = new AnonymousPipeServerStream(PipeDirection.Out, HandleInheritability.None);
        using var spawner = new ProcessSpawner().WithInput(pipe.ClientSafePipeHandle).WithAllSignalsBlocked();
        var error = spawner.Start("/bin/sh", OriginalBytes.Encode(["sh", "-c", Script]), OriginalBytes.Encode(["PATH=/usr/bin:/bin"])).Error;
        pipe.DisposeLocalCopyOfClientHandle();
        if (error != 0)
        {
            pipe.Dispose();
            throw new InvalidOperationException(
                $"/bin/sh, which stops the command if redislock is killed, could not be started (errno {error.ToString(CultureInfo.InvariantCulture)}).");
        }

        // The first write triggers JIT compilation, so that the time-critical write in Guard is fast.
        var watchdog = new Watchdog(pipe);
        watchdog.WriteLine("ready");
        return watchdog;
    }

    /// <summary>Ensures that the given process group doesn't outlive redislock.</summary>
    public void Guard(int group)
    {
        WriteLine(group.ToString(CultureInfo.InvariantCulture));
        _isGuarding = true;
    }

    /// <summary>Stops the watchdog after the command has exited or failed to start. Background processes that the command left continue to run.</summary>
    public void Dispose()
    {
        if (_isGuarding)
            WriteLine("ended");
        _pipe.Dispose();
    }

    private void WriteLine(string line)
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
