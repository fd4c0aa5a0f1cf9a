namespace RedisLocking.Repository.Tests.Layers;

/// <summary>Represents a line in one folder that uses a type from another folder.</summary>
internal sealed record FolderUse(string From, string To, string Location)
{
    public override string ToString() => $"{Location}: {From} uses {To}";
}
