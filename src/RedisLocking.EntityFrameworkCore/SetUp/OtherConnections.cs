using System.Reflection;
using System.Text.Json;
using Microsoft.Extensions.Logging;
using RedisLocking.Core.Attributes.SetUp;
using RedisLocking.EntityFrameworkCore.Diagnostics;

namespace RedisLocking.EntityFrameworkCore.SetUp;

/// <summary>Warns of connections that the application opens without a context. No driver reports their commands, so only its code can show them.</summary>
internal static class OtherConnections
{
    /// <summary>The warning has a category to itself, because an application that has checked its SQL needs to turn it off.</summary>
    public const string Category = "RedisLocking.OtherConnections";

    /// <summary>Code that uses <see cref="SqlFence"/> gets no warning, because that is the remedy.</summary>
    public static void Report(ILogger logger, Type context, IEnumerable<Assembly> application)
    {
        var all = application.Select(assembly => (assembly.GetName().Name, Uses: AssemblyUses.Of(assembly))).ToList();
        if (!all.Exists(one => one.Uses?.Names(nameof(SqlFence)) is true) && all.Find(one => one.Uses?.Connection is not null) is ({ } name, { } uses))
            FencingLog.OtherConnections(logger, name, uses.Connection!, context.Name);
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
