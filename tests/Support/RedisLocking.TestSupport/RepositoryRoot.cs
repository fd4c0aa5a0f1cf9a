namespace RedisLocking.TestSupport;

/// <summary>Locates the repository for tests that read its files. Source paths can't be used, because deterministic builds remap them.</summary>
public static class RepositoryRoot
{
    /// <summary>Gets the folder that contains RedisLocking.sln.</summary>
    public static string Path { get; } = Find();

    /// <summary>Reads a file, relative to the repository root, and normalizes its line endings to LF.</summary>
    public static string Read(string path) => File.ReadAllText(System.IO.Path.Combine(Path, path)).ReplaceLineEndings("\n");

    private static string Find()
    {
        for (var folder = new DirectoryInfo(AppContext.BaseDirectory); folder is not null; folder = folder.Parent)
        {
            if (File.Exists(System.IO.Path.Combine(folder.FullName, "RedisLocking.sln")))
                return folder.FullName;
        }

        throw new InvalidOperationException($"No folder above {AppContext.BaseDirectory} contains RedisLocking.sln.");
    }
}
