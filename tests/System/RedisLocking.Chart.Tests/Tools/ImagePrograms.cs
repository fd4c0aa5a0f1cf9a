using RedisLocking.TestSupport;

namespace RedisLocking.Chart.Tests.Tools;

/// <summary>Provides only the programs that the Alpine images of Redis and curl contain, so that the chart's scripts and probes can't use others.</summary>
internal sealed class ImagePrograms
{
    private const string InstallScript = """
        set -e
        "$(command -v busybox)" --install -s "$1"
        for program in redis-server redis-cli curl; do
          found=$(command -v $program) || { echo "$program is missing." >&2; exit 1; }
          ln -s "$found" "$1"
        done
        """;

    private ImagePrograms(string folder) => Folder = folder;

    /// <summary>Gets the only directory on a container's PATH.</summary>
    public string Folder { get; }

    public static async Task<ImagePrograms> InstallAsync(string folder)
    {
        var fullPath = Directory.CreateDirectory(folder).FullName;
        var installation = await Command.RunAsync("sh", ["-c", InstallScript, "sh", fullPath]);
        if (installation.ExitCode != 0)
            throw new InvalidOperationException($"The programs of the images are missing:\n{installation.Errors}");

        return new ImagePrograms(folder);
    }

    /// <summary>Runs the command of a container or probe to completion.</summary>
    public Task<CommandResult> RunAsync(IReadOnlyList<string> command, IReadOnlyDictionary<string, string> environment) =>
        Command.RunAsync(Path.Combine(Folder, command[0]), command.Skip(1), new Dictionary<string, string>(environment) { ["PATH"] = Folder });
}
