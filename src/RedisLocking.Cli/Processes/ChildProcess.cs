using System.Collections;
using System.Runtime.InteropServices;
using System.Runtime.Versioning;
using RedisLocking.Cli.Output;

namespace RedisLocking.Cli.Processes;

/// <summary>Represents the running command. It has a separate session, and shares the standard streams of redislock.</summary>
/// <remarks>The watchdog is a separate process that kills the command if redislock is killed.</remarks>
[UnsupportedOSPlatform("windows")]
internal sealed class ChildProcess
{
    private ChildProcess(int id, Task<int> exited)
    {
        Id = id;
        Exited = exited;
    }

    /// <summary>Gets the process ID, which is also the ID of its process group.</summary>
    public int Id { get; }

    /// <summary>Gets a task for the exit code. If a signal terminated the process, it's 128 plus the signal number.</summary>
    public Task<int> Exited { get; }

    /// <summary>Gets a value indicating whether any process in the group is still running, such as a child that the command left behind.</summary>
    public bool IsGroupAlive => Posix.SendSignal(-Id, signal: 0) == 0;

    /// <summary>Starts the command with the environment of redislock plus the given variables, and registers it with the watchdog.</summary>
    /// <exception cref="CommandException">The command couldn't be started. The exit code is 126 or 127.</exception>
    public static ChildProcess Start(CommandLine command, IReadOnlyDictionary<string, string> variables, Watchdog watchdog)
    {
        var arguments = OriginalBytes.GetArguments(command.Arguments);
        var environment = OriginalBytes.GetVariables(CreateEnvironment(variables));
        using var spawner = new ProcessSpawner().WithDefaultAction(Posix.SigPipe);
        var (pid, error, exited) = spawner.Start(command.Path, arguments, environment);

        // Run a script without a #! line in the shell, as execvp does.
        if (error == Posix.ExecFormatError)
        {
            List<byte[]> shellArguments = [.. OriginalBytes.Encode(["sh", command.Path]), .. arguments.Skip(1)];
            (pid, error, exited) = spawner.Start("/bin/sh", shellArguments, environment);
        }

        if (error == Posix.NoSuchFile)
        {
            throw new CommandException(
                ExitCodes.NotFound, "not-found", $"'{command.Path}' could not be started: the file, or the interpreter in its first line, does not exist.");
        }

        if (error != 0)
        {
            throw new CommandException(
                ExitCodes.NotExecutable, "not-executable", $"'{command.Path}' could not be started: {Marshal.GetPInvokeErrorMessage(error)}.");
        }

        watchdog.Guard(pid);
        return new ChildProcess(pid, exited);
    }

    /// <summary>Sends a signal to the process group. It has no effect if the group has exited, because its ID isn't reused that soon.</summary>
    public void Signal(int signal) => _ = Posix.SendSignal(-Id, signal);

    // Avoid LINQ here. The first query over structs requires JIT compilation, which would run while the lock is held and delay the waiting processes.
    private static List<string> CreateEnvironment(IReadOnlyDictionary<string, string> variables)
    {
        var environment = new List<string>();
        foreach (DictionaryEntry entry in Environment.GetEnvironmentVariables())
        {
            if (!variables.ContainsKey((string)entry.Key))
                environment.Add($"{(string)entry.Key}={(string?)entry.Value}");
        }

        foreach (var name in variables.Keys)
            environment.Add($"{name}={variables[name]}");
        return environment;
    }
}
