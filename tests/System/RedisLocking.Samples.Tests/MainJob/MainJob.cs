using System.Reflection;
using System.Runtime.InteropServices;
using RedisLocking.TestSupport;

namespace RedisLocking.Samples.Tests;

/// <summary>Runs samples/DuplicateRegistrations as a separate process, as a user would.</summary>
internal static class MainJob
{
    private static readonly string Dotnet = Path.GetFullPath(Path.Combine(RuntimeEnvironment.GetRuntimeDirectory(), "..", "..", "..", "dotnet"));

    private static readonly string AssemblyPath = typeof(MainJob).Assembly.GetCustomAttributes<AssemblyMetadataAttribute>()
        .Single(metadata => metadata.Key == nameof(MainJob)).Value!;

    public static ServerProcess Start(string[] arguments) => ServerProcess.Start(CreateCommand(arguments, pathVariable: null));

    /// <summary>Runs the sample and waits for it to exit.</summary>
    public static Task<CommandResult> RunAsync(string[] arguments, string? pathVariable = null) => CreateCommand(arguments, pathVariable).RunAsync();

    private static Command CreateCommand(string[] arguments, string? pathVariable)
    {
        var command = new Command(Dotnet, [AssemblyPath, .. arguments]);

        // The sample's web servers inherit this variable. On a busy machine, their first lock operations can exceed the default deadline.
        command.Environment["RedisLocking__OperationDeadline"] = $"{TestTimeouts.ServerCall:c}";
        if (pathVariable is not null)
            command.Environment["PATH"] = pathVariable;
        return command;
    }
}
