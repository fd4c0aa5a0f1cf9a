using RedisLocking.Repository.Tests.Layers;

namespace RedisLocking.Repository.Tests.Parts;

/// <summary>Reads the table of parts. The comments in eng/parts.txt describe each type of row.</summary>
internal sealed class PartTable(string text)
{
    public const string Path = "eng/parts.txt";

    private readonly ILookup<string, Row> _rowsByType = text
        .Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries)
        .Where(line => !line.StartsWith('#'))
        .Select(line => line.Split(' ', StringSplitOptions.RemoveEmptyEntries))
        .ToLookup(fields => fields[0], fields => new Row(fields[1], fields[2..]));

    public static PartTable Current { get; } = new(RepositoryFiles.Read(Path));

    public IEnumerable<string> RowTypes => _rowsByType.Select(rows => rows.Key);

    public IEnumerable<string> Parts => GetRows("part").Select(row => row.Key);

    public IEnumerable<string> LayeredProjects => GetRows("layer").Select(row => row.Key).Distinct();

    public IEnumerable<Row> GetRows(string type) => _rowsByType[type];

    /// <summary>Returns the owner of a file, or null if no row matches it.</summary>
    public string? FindOwner(string file)
    {
        var matches =
            from row in GetRows("path")
            from path in row.Values
            where Contains(path, file)
            orderby path.Length descending
            select row.Key;
        return matches.FirstOrDefault();
    }

    /// <summary>Determines whether the code in one file may use a type that another file declares.</summary>
    public bool MayUse(string file, string usedFile)
    {
        var owner = FindOwner(file);
        var usedOwner = FindOwner(usedFile);
        var isUsedPart = GetRows("part").Any(row => row.Key == owner && row.Values.Contains(usedOwner));
        var isExplicitlyAllowed = GetRows("allow").Any(row => Contains(row.Key, file) && row.Values.Any(path => Contains(path, usedFile)));
        return owner == usedOwner || isUsedPart || isExplicitlyAllowed;
    }

    public string[][] GetLayers(string project) =>
        [.. GetRows("layer").Where(row => row.Key == project).Select(row => row.Values.Select(GetFolderName).ToArray())];

    /// <summary>Determines whether a path of the table is the file, or a folder that contains it.</summary>
    public static bool Contains(string path, string file) => path.EndsWith('/') ? file.StartsWith(path, StringComparison.Ordinal) : file == path;

    private static string GetFolderName(string field) => field == "." ? SourceFolders.Root : field;

    /// <summary>The fields of a row that follow its type.</summary>
    internal sealed record Row(string Key, string[] Values);
}
