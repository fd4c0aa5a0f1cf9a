using RedisLocking.TestSupport;

namespace RedisLocking.Server.Tests.Clients;

/// <summary>Represents a temporary working directory that is deleted on disposal.</summary>
internal sealed class WorkFolder : IDisposable
{
    public string Path { get; } = Directory.CreateTempSubdirectory("redis-locking-client-").FullName;

    public void Write(string file, string content) => File.WriteAllText(System.IO.Path.Combine(Path, file), content);

    /// <summary>Runs a program in the directory and waits for it to exit.</summary>
    /// <param name="program">Its name or path.</param>
    /// <param name="arguments">Its arguments.</param>
    /// <param name="service">The value of the <c>LOCKS_URL</c> environment variable.</param>
    public Task<CommandResult> RunAsync(string program, IEnumerable<string> arguments, Uri? service = null)
    {
        var command = new Command(program, arguments) { WorkingDirectory = Path };
        if (service is not null)
            command.Environment["LOCKS_URL"] = service.ToString().TrimEnd('/');
        command.Environment["MSBUILDDISABLENODEREUSE"] = "1"; // A reused build node would keep the output streams open.
        command.Environment["DOTNET_CLI_TELEMETRY_OPTOUT"] = "1";
        command.Environment["KIOTA_CLI_TELEMETRY_OPTOUT"] = "1";
        command.Environment["KIOTA_OFFLINE_ENABLED"] = "true"; // Disables the update check.
        return command.RunAsync();
    }

    public void Dispose() => Directory.Delete(Path, recursive: true);
}
