namespace RedisLocking.Chart.Tests.Rendering;

/// <summary>Represents a temporary copy of the chart that a test can modify.</summary>
internal sealed class ChartCopy : IDisposable
{
    public ChartCopy() => Write(Folder);

    public string Folder { get; } = Directory.CreateTempSubdirectory("redis-locking-chart-").FullName;

    /// <summary>Copies the chart to a directory.</summary>
    public static void Write(string folder)
    {
        foreach (var file in Directory.EnumerateFiles(RepositoryFolder.Chart, "*", SearchOption.AllDirectories))
        {
            var copy = Path.Combine(folder, Path.GetRelativePath(RepositoryFolder.Chart, file));
            Directory.CreateDirectory(Path.GetDirectoryName(copy)!);
            File.Copy(file, copy);
        }
    }

    /// <summary>Replaces text that must occur exactly once in a file.</summary>
    public void Replace(string file, string text, string replacement)
    {
        var path = Path.Combine(Folder, file);
        var before = File.ReadAllText(path);
        (before.Split(text).Length - 1).ShouldBe(1, $"{file} must contain this text exactly once: {text}");
        File.WriteAllText(path, before.Replace(text, replacement, StringComparison.Ordinal));
    }

    public void Dispose() => Directory.Delete(Folder, recursive: true);
}
