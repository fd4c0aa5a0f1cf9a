using System.Reflection;
using System.Text.Json;
using Microsoft.Extensions.Logging;
using RedisLocking.Core.Requests.SetUp;
using RedisLocking.EntityFrameworkCore.Diagnostics;

namespace RedisLocking.EntityFrameworkCore.SetUp;

/// <summary>
/// Logs a warning if the application's code can open database connections without a <c>DbContext</c>, because commands on such connections aren't fenced.
/// They can't be observed at run time, so this check searches the assembly metadata for uses of ADO.NET.
/// </summary>
internal static class OtherConnections
{
    // The warning has a separate category, so that an application can turn it off after reviewing its SQL.
    private const string Category = "RedisLocking.OtherConnections";

    // The class name prefixes of each driver.
    private static readonly (string Prefix, SqlFenceDialect Dialect)[] Drivers =
    [
        ("Npgsql", SqlFenceDialect.PostgreSql),
        ("MySql", SqlFenceDialect.MySql),
        ("Sqlite", SqlFenceDialect.Sqlite),
        ("SqlConnection", SqlFenceDialect.SqlServer),
    ];

    /// <summary>Logs one warning for each assembly that can open a connection to the database of a fenced context.</summary>
    public static void Report(ILoggerFactory loggers, IReadOnlyList<FencedContextInfo> contexts)
    {
        var contextNames = string.Join(" and ", contexts.Select(context => context.Type.Name));
        var assemblies = contexts.SelectMany(context => GetApplicationAssemblies(context.Type)).Distinct();
        foreach (var assembly in assemblies)
        {
            var connectionApi = AssemblyUses.Get(assembly)?.ConnectionApis.FirstOrDefault(CanReachAnyContext);
            if (connectionApi is not null)
                FencingLog.AssemblyMayOpenUnfencedConnections(loggers.CreateLogger(Category), assembly.GetName().Name!, connectionApi, contextNames);
        }

        bool CanReachAnyContext(string api) => contexts.Any(context => CanReach(api, context.Dialect));
    }

    /// <summary>
    /// Returns whether an ADO.NET class or method might connect to a database of the specified dialect. The result is true if the dialect is unknown,
    /// or if the class isn't specific to one driver, such as <c>DbDataSource</c>.
    /// </summary>
    public static bool CanReach(string connectionApi, SqlFenceDialect? dialect)
    {
        var driver = Array.Find(Drivers, driver => connectionApi.StartsWith(driver.Prefix, StringComparison.Ordinal));
        return dialect is null || driver.Dialect is null || driver.Dialect == dialect;
    }

    /// <summary>
    /// Returns the loaded assemblies that are projects of the application rather than packages. For a single-file application, only the entry assembly and
    /// the context's assembly are known.
    /// </summary>
    public static IEnumerable<Assembly> GetApplicationAssemblies(Type context)
    {
        // The application's own deps.json file is the first in the list.
        var depsFiles = AppContext.GetData("APP_CONTEXT_DEPS_FILES") as string;
        var projects = ReadProjectNames(depsFiles?.Split(';')[0]);
        return AppDomain.CurrentDomain.GetAssemblies()
            .Where(assembly => assembly == context.Assembly || assembly == Assembly.GetEntryAssembly() || IsApplicationProject(assembly));

        bool IsApplicationProject(Assembly assembly) =>
            assembly.GetName().Name is { } name && projects.Contains(name) && !name.StartsWith(nameof(RedisLocking), StringComparison.Ordinal);
    }

    // Reads entries such as "libraries": { "Shop/1.0.0": { "type": "project" } }. The result is empty if the file can't be read or parsed.
    private static HashSet<string> ReadProjectNames(string? depsFile)
    {
        try
        {
            using var file = JsonDocument.Parse(File.ReadAllText(depsFile ?? ""));
            var projectNames = file.RootElement.GetProperty("libraries").EnumerateObject()
                .Where(library => library.Value.GetProperty("type").ValueEquals("project"))
                .Select(library => library.Name.Split('/')[0]);
            return [with(StringComparer.Ordinal), .. projectNames];
        }
        catch (Exception failure) when (failure is IOException or ArgumentException or UnauthorizedAccessException or JsonException or KeyNotFoundException)
        {
            return [with(StringComparer.Ordinal)]; // This check must not prevent startup.
        }
    }
}
