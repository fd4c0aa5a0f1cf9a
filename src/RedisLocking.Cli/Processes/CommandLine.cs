using System.Runtime.Versioning;
using RedisLocking.Cli.Output;

namespace RedisLocking.Cli.Processes;

/// <summary>Represents a command whose file exists and is executable.</summary>
/// <param name="Path">The path of the executable.</param>
/// <param name="Arguments">The arguments. The first is the name as it was typed.</param>
[UnsupportedOSPlatform("windows")]
internal sealed record CommandLine(string Path, IReadOnlyList<string> Arguments)
{
    private const string DefaultPath = "/usr/local/bin:/usr/bin:/bin";

    /// <summary>Resolves the executable like a shell, so that a missing command can be reported before the lock is acquired.</summary>
    /// <exception cref="CommandException">The file does not exist (127) or is not executable (126).</exception>
    public static CommandLine Resolve(IReadOnlyList<string> arguments)
    {
        var name = arguments[0];
        var existingFiles = GetCandidatePaths(name).Where(File.Exists).ToList();
        if (existingFiles.Find(IsExecutable) is { } path)
            return new CommandLine(path, arguments);
        if (existingFiles.Count > 0 || Directory.Exists(name))
            throw CreateNotExecutableException(name);

        throw CreateNotFoundException(name);
    }

    public static CommandException CreateNotExecutableException(string name) =>
        new(ExitCodes.NotExecutable, "not-executable", $"'{name}' is not executable.");

    public static CommandException CreateNotFoundException(string name)
    {
        var location = name.Contains('/', StringComparison.Ordinal) ? "" : " in PATH";
        return new(ExitCodes.NotFound, "not-found", $"command '{name}' was not found{location}.");
    }

    private static IEnumerable<string> GetCandidatePaths(string name)
    {
        if (name.Length == 0)
            return [];
        if (name.Contains('/', StringComparison.Ordinal))
            return [name];
        var directories = (Environment.GetEnvironmentVariable("PATH") ?? DefaultPath).Split(':');
        return directories.Select(directory => System.IO.Path.Combine(directory.Length == 0 ? "." : directory, name));
    }

    private static bool IsExecutable(string path) => Posix.Access(path, Posix.ExecuteAccess) == 0;
}
