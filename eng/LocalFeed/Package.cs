using System.IO.Compression;
using System.Text.RegularExpressions;

namespace RedisLocking.LocalFeed;

/// <summary>Represents the file of a RedisLocking package.</summary>
internal sealed partial record Package(string Id, string Version, string FullPath)
{
    /// <summary>The package of the command-line tool. It's omitted from the feed, because it's larger than all libraries together.</summary>
    public const string ToolId = "RedisLocking.Cli";

    public string FileName => Path.GetFileName(FullPath);

    /// <summary>Returns the library packages in a folder, which must be complete. Otherwise, another feed could supply the missing packages.</summary>
    public static IReadOnlyList<Package> ReadAll(string folder, IEnumerable<string> requiredIds)
    {
        List<Package> packages =
        [
            .. from path in Directory.GetFiles(folder).Order(StringComparer.Ordinal)
               let name = FileNamePattern().Match(Path.GetFileName(path))
               where name.Success && name.Groups["id"].Value != ToolId
               select new Package(name.Groups["id"].Value, name.Groups["version"].Value, path),
        ];
        var missingIds = string.Join(", ", requiredIds.Except(packages.Select(package => package.Id)));
        if (missingIds.Length > 0)
            throw new InstallException($"'{folder}' must contain the .nupkg files of all libraries. These are missing: {missingIds}.");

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

    [GeneratedRegex(@"^(?<id>RedisLocking(\.[A-Za-z]+)*)\.(?<version>[0-9]+(\.[0-9]+){2,3}(-.+)?)\.nupkg$", RegexOptions.ExplicitCapture)]
    private static partial Regex FileNamePattern();
}
