using System.IO.Compression;
using System.Text.RegularExpressions;

namespace RedisLocking.LocalFeed;

/// <summary>Represents the file of a RedisLocking package.</summary>
internal sealed partial record Package(string Id, string Version, string FullPath)
{
    public string FileName => Path.GetFileName(FullPath);

    public static IReadOnlyList<Package> ReadAll(string folder)
    {
        List<Package> packages =
        [
            .. from path in Directory.GetFiles(folder).Order(StringComparer.Ordinal)
               let name = FileNamePattern().Match(Path.GetFileName(path))
               where name.Success
               select new Package(name.Groups["id"].Value, name.Groups["version"].Value, path),
        ];
        if (packages.Count == 0)
            throw new InstallException($"'{folder}' contains no RedisLocking packages. Specify the folder that contains the .nupkg files.");

        return packages;
    }

    /// <summary>Returns whether another package file exists and contains different assemblies.</summary>
    /// <remarks>The files themselves can't be compared, because each one contains the time at which it was built.</remarks>
    public bool ConflictsWith(string otherPath) => File.Exists(otherPath) && !ReadChecksums(FullPath).SetEquals(ReadChecksums(otherPath));

    private static HashSet<uint> ReadChecksums(string path)
    {
        try
        {
            using var archive = ZipFile.OpenRead(path);
            return [.. archive.Entries.Where(entry => entry.Name.EndsWith(".dll", StringComparison.Ordinal)).Select(entry => entry.Crc32)];
        }
        catch (InvalidDataException)
        {
            throw new InstallException($"'{path}' isn't a valid package. Delete or replace the file.");
        }
    }

    [GeneratedRegex(@"^(?<id>RedisLocking(\.[A-Za-z]+)*)\.(?<version>\d.*)\.nupkg$", RegexOptions.ExplicitCapture)]
    private static partial Regex FileNamePattern();
}
