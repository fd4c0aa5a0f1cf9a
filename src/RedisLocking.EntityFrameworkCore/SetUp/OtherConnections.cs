using System.Reflection;
using System.Text.Json;
using Microsoft.Extensions.Logging;
using RedisLocking.Core.Attributes.SetUp;
using RedisLocking.EntityFrameworkCore.Diagnostics;

namespace RedisLocking.EntityFrameworkCore.SetUp;

/// <summary>Warns of connections that the application opens without a context. The fence cannot see their commands, so it reads the metadata.</summary>
internal static class OtherConnections
{
    // The warning has a category to itself, because an application that has checked its SQL needs to turn it off.
    private const string Category = "RedisLocking.OtherConnections";

    public static void Report(ILoggerFactory loggers, Type context)
    {
        foreach (var assembly in AssembliesAround(context))
        {
            if (AssemblyUses.Of(assembly)?.Opener is { } opener)
                FencingLog.OtherConnections(loggers.CreateLogger(Category), assembly.GetName().Name!, opener, context.Name);
        }
    }

    /// <summary>The loaded assemblies that are no packages. A single-file application shows only those of its entry point and its context.</summary>
    public static IEnumerable<Assembly> AssembliesAround(Type context)
    {
        var projects = ProjectsIn((AppContext.GetData("APP_CONTEXT_DEPS_FILES") as string)?.Split(';')[0]);
        return AppDomain.CurrentDomain.GetAssemblies().Where(assembly => assembly == context.Assembly || assembly == Assembly.GetEntryAssembly()
            || (assembly.GetName().Name is { } name && projects.Contains(name) && !name.StartsWith(nameof(RedisLocking), StringComparison.Ordinal)));
    }

    private static HashSet<string> ProjectsIn(string? dependencies)
    {
        try
        {
            using var file = JsonDocument.Parse(File.ReadAllText(dependencies ?? ""));
            return [.. file.RootElement.GetProperty("libraries").EnumerateObject()
                .Where(library => library.Value.GetProperty("type").ValueEquals("project")).Select(library => library.Name.Split('/')[0])];
        }
        catch (Exception failure) when (failure is IOException or ArgumentException or UnauthorizedAccessException or JsonException or KeyNotFoundException)
        {
            return []; // A warning must not stop the start.
        }
    }
}
