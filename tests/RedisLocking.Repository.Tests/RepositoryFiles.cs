using RedisLocking.TestSupport;

namespace RedisLocking.Repository.Tests;

/// <summary>Provides access to the repository's files. Paths are relative to the root and use forward slashes.</summary>
internal static class RepositoryFiles
{
    public static string Root => RepositoryRoot.Path;

    public static string FullPath(string path) => Path.Combine(Root, path);

    public static string Read(string path) => File.ReadAllText(FullPath(path));

    /// <summary>Returns the sorted files under a folder, excluding build and npm output. Returns an empty list if the folder doesn't exist.</summary>
    public static IReadOnlyList<string> Find(string folder, string pattern)
    {
        if (!Directory.Exists(FullPath(folder)))
            return [];
        return
        [
            .. Directory.EnumerateFiles(FullPath(folder), pattern, SearchOption.AllDirectories)
                .Select(file => Path.GetRelativePath(Root, file).Replace('\\', '/'))
                .Where(file => !file.Split('/').Any(part => part is "bin" or "obj" or "node_modules"))
                .Order(StringComparer.Ordinal),
        ];
    }
}
