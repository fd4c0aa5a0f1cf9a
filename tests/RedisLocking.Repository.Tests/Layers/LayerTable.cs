using RedisLocking.Repository.Tests.Parts;

namespace RedisLocking.Repository.Tests.Layers;

/// <summary>Defines the layer order of folders, lowest first. A folder can use lower layers, and its own layer if that creates no cycle.</summary>
internal sealed class LayerTable(params string[][] ranks)
{
    private readonly Dictionary<string, int> _ranks = ranks
        .SelectMany((folders, rank) => folders.Select(folder => (folder, rank)))
        .ToDictionary(row => row.folder, row => row.rank);

    /// <summary>Returns a message for each violation of the layer order.</summary>
    public IReadOnlyList<string> FindViolations(SourceFolders source)
    {
        var unknown = source.Names.Where(folder => !_ranks.ContainsKey(folder)).ToList();
        if (unknown.Count > 0)
            return [.. unknown.Select(folder => $"{folder} has no rank: add it to a layer in {PartTable.Path}")];

        var uses = source.FindUses();
        var upwardUses = uses.Where(use => _ranks[use.From] < _ranks[use.To]);
        var sameLayerUses = uses.Where(use => _ranks[use.From] == _ranks[use.To]).ToList();
        var cyclicUses = sameLayerUses.Where(use => HasPath(use.To, use.From, sameLayerUses, visited: []));
        return
        [
            .. upwardUses.Select(use => $"{use}, which is above it"),
            .. cyclicUses.Select(use => $"{use}, which uses {use.From} as well"),
        ];
    }

    private static bool HasPath(string from, string to, List<FolderUse> uses, HashSet<string> visited)
    {
        if (from == to)
            return true;
        if (!visited.Add(from))
            return false;

        return uses.Any(use => use.From == from && HasPath(use.To, to, uses, visited));
    }
}
