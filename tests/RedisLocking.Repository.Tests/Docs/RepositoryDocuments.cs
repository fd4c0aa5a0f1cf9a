namespace RedisLocking.Repository.Tests.Docs;

/// <summary>Lists the documents that show code to users.</summary>
internal static class RepositoryDocuments
{
    public static IReadOnlyList<string> Paths { get; } =
        ["README.md", .. RepositoryFiles.Find("docs", "*.md"), .. RepositoryFiles.Find("samples", "*.md"), .. RepositoryFiles.Find("src", "README.md")];

    public static IReadOnlyList<DocumentCode> FindCodeBlocks() => [.. Paths.SelectMany(path => DocumentCode.Find(path, RepositoryFiles.Read(path)))];
}
