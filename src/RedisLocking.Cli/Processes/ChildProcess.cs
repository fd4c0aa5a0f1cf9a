using System.Collections;
using System.Runtime.InteropServices;
using System.Runtime.Versioning;
using RedisLocking.Cli.Output;

namespace RedisLocking.Cli.Processes;

/// <summary>The command, started in its own session, with redislock's standard streams.</summary>
[UnsupportedOSPlatform("windows")]
internal sealed class ChildProcess
{
    private ChildProcess(int id, Task<int> exited)
    {
        Id = id;
        Exited = exited;
    }

    /// <summary>The process id, which is also the id of its process group.</summary>
    public int Id { get; }

    /// <summary>The exit code. If a signal ended the process, 128 plus the number of the signal.</summary>
    public Task<int> Exited { get; }

    /// <summary>Whether any process of the group still runs, such as a child that the command left behind.</summary>
    public bool IsGroupAlive => Posix.Send(-Id, 0) == 0;

    /// <summary>Starts the command with redislock's environment and these variables. The watchdog guards it from the beginning.</summary>
    /// <exception cref="FailedException">The system refused to start it: 126 or 127.</exception>
    public static ChildProcess Start(CommandLine command, IReadOnlyDictionary<string, string> variables, Watchdog watchdog)
    {
        var (arguments, environment) = (OriginalBytes.OfArguments(command.Arguments), OriginalBytes.OfVariables(EnvironmentWith(variables)));
        using var spawn = new Spawn().WithDefault(Posix.Pipe);
        var (pid, error, exited) = spawn.Start(command.Path, arguments, environment);

        // A script without #! is run by the shell, as execvp does.
        if (error == Posix.NotAProgram)
            (pid, error, exited) = spawn.Start("/bin/sh", [.. OriginalBytes.Encode(["sh", command.Path]), .. arguments.Skip(1)], environment);
        if (error == 0)
            watchdog.Guard(pid);
        return error switch
        {
            0 => new ChildProcess(pid, exited),
            Posix.NoSuchFile => throw new FailedException(ExitCodes.NotFound, "not-found", $"'{command.Path}' could not be started: the file, or the interpreter in its first line, does not exist."),
            _ => throw new FailedException(ExitCodes.NotExecutable, "not-executable", $"'{command.Path}' could not be started: {Marshal.GetPInvokeErrorMessage(error)}."),
        };
    }

    /// <summary>Sends a signal to the whole group. A group that has ended gets none, because its id is not reused so soon.</summary>
    public void Signal(int signal) => _ = Posix.Send(-Id, signal);

    // A loop, because the first query over structs would have to be compiled while others wait for the lock.
    private static List<string> EnvironmentWith(IReadOnlyDictionary<string, string> variables)
    {
        var environment = new List<string>();
        foreach (DictionaryEntry one in Environment.GetEnvironmentVariables())
        {
            if (!variables.ContainsKey((string)one.Key))
                environment.Add($"{(string)one.Key}={(string?)one.Value}");
        }

        foreach (var name in variables.Keys)
            environment.Add($"{name}={variables[name]}");
        return environment;
    }
}
