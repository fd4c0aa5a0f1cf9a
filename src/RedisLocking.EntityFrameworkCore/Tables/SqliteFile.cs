using System.Data;
using System.Data.Common;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.EntityFrameworkCore.Infrastructure;

namespace RedisLocking.EntityFrameworkCore.Tables;

/// <summary>Finds the file of a SQLite database without opening a connection.</summary>
/// <remarks>EF Core's own check opens a read-only connection, which makes a database with <c>Cache=Shared</c> read-only for the whole process.</remarks>
internal static class SqliteFile
{
    private const string InMemoryName = ":memory:";
    private const string UriScheme = "file:";
    private const string DataDirectoryMacro = "|DataDirectory|";

    /// <summary>Returns true only if the context's database is known to be a file that doesn't exist.</summary>
    public static bool IsMissing(DbContext context)
    {
        var connection = context.Database.GetDbConnection();
        var interceptors = context.GetService<IDbContextOptions>().FindExtension<CoreOptionsExtension>()?.Interceptors ?? [];
        if (connection.State != ConnectionState.Closed || interceptors.OfType<IDbConnectionInterceptor>().Any(MightSetPath))
            return false;

        return FindPath(connection) is { Length: > 0 } path && !File.Exists(path);
    }

    // An interceptor can replace the connection string while the connection opens, unless it inherits the empty implementation of that method.
    private static bool MightSetPath(IDbConnectionInterceptor interceptor)
    {
        var onOpening = interceptor.ConnectionOpeningAsync;
        var declaringType = onOpening.Method.DeclaringType;
        return declaringType != typeof(DbConnectionInterceptor) && declaringType != typeof(IDbConnectionInterceptor);
    }

    /// <summary>Returns the path, or null if the database is in memory, is temporary, or uses a virtual file system.</summary>
    private static string? FindPath(DbConnection connection)
    {
        var settings = new DbConnectionStringBuilder { ConnectionString = connection.ConnectionString };
        var isInMemory = settings.TryGetValue("Mode", out var mode) && "Memory".Equals(mode as string, StringComparison.OrdinalIgnoreCase);
        var source = connection.DataSource;
        if (isInMemory || settings.ContainsKey("Vfs") || source is null or "" or InMemoryName)
            return null;

        return source.StartsWith(UriScheme, StringComparison.OrdinalIgnoreCase) ? FindPathInUri(source) : ApplyDataDirectory(source);
    }

    // The format is described at https://www.sqlite.org/uri.html.
    private static string? FindPathInUri(string uri)
    {
        var withoutFragment = uri[UriScheme.Length..].Split('#')[0];
        var parts = withoutFragment.Split('?', '&');
        var location = parts[0];
        var isOutsideFileSystem = parts.Skip(1).Any(parameter => parameter == "mode=memory" || parameter.StartsWith("vfs=", StringComparison.Ordinal));
        if (isOutsideFileSystem || location == InMemoryName)
            return null;

        // The authority is either empty or "localhost".
        if (location.StartsWith("//", StringComparison.Ordinal))
            location = string.Concat(location.Skip(2).SkipWhile(character => character != '/'));

        var path = Uri.UnescapeDataString(location);
        var hasDriveLetter = OperatingSystem.IsWindows() && path is ['/', _, ':', ..];
        return hasDriveLetter ? path[1..] : path;
    }

    // If a data directory is set, the driver resolves every relative path against it.
    private static string ApplyDataDirectory(string path)
    {
        if (AppDomain.CurrentDomain.GetData("DataDirectory") is not string { Length: > 0 } directory)
            return path;

        var hasMacro = path.StartsWith(DataDirectoryMacro, StringComparison.OrdinalIgnoreCase);
        return Path.Combine(directory, hasMacro ? path[DataDirectoryMacro.Length..] : path);
    }
}
