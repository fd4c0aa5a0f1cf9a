using System.Globalization;

namespace RedisLocking.TestSupport;

/// <summary>Locates the PostgreSQL programs and runs them as an unprivileged user.</summary>
internal static class PostgresProgram
{
    // PostgreSQL doesn't run as root. The Debian package creates this user.
    private const string User = "postgres";

    public static string Find(string name, string package = "postgresql") =>
        GetSearchFolders().Select(folder => Path.Combine(folder, name)).FirstOrDefault(File.Exists)
        ?? throw new InvalidOperationException(
            $"These tests run against a real PostgreSQL, and the program {name} was not found on this machine. Install it: " +
            $"'apt-get install {package}' on Debian and Ubuntu, 'brew install {package}' on macOS; or run 'tests/run.sh install'.");

    /// <summary>Returns the command line, which switches to the <c>postgres</c> user if this process runs as root.</summary>
    public static IReadOnlyList<string> CreateCommand(params IEnumerable<string> command) =>
        Environment.IsPrivilegedProcess ? ["setpriv", $"--reuid={User}", $"--regid={User}", "--init-groups", .. command] : [.. command];

    /// <summary>Runs a program and waits for it to exit.</summary>
    public static async Task RunAsync(string directory, IReadOnlyList<string> command, TimeSpan timeout)
    {
        var result = await new Command(command[0], command.Skip(1)) { WorkingDirectory = directory, Timeout = timeout }.RunAsync();
        result.ShouldSucceed();
    }

    /// <summary>Makes the user that runs the programs the owner of a directory.</summary>
    public static Task SetOwnerAsync(string directory, TimeSpan timeout) =>
        Environment.IsPrivilegedProcess ? RunAsync(directory, ["chown", $"{User}:{User}", directory], timeout) : Task.CompletedTask;

    // Debian installs each server version outside PATH. The newest version is preferred.
    private static IEnumerable<string> GetSearchFolders()
    {
        var path = (Environment.GetEnvironmentVariable("PATH") ?? "").Split(Path.PathSeparator, StringSplitOptions.RemoveEmptyEntries);
        return [.. path, .. GetVersionFolders("/usr/lib/postgresql"), "/usr/sbin", "/usr/local/bin", "/opt/homebrew/opt/postgresql/bin"];
    }

    private static IEnumerable<string> GetVersionFolders(string parent) =>
        Directory.Exists(parent)
            ? Directory.GetDirectories(parent)
                .OrderByDescending(folder => int.TryParse(Path.GetFileName(folder), CultureInfo.InvariantCulture, out var version) ? version : 0)
                .Select(folder => Path.Combine(folder, "bin"))
            : [];
}
