using RedisLocking.TestSupport;

namespace RedisLocking.Server.Tests.Clients;

/// <summary>Reads the example programs from docs/service/clients.md.</summary>
internal static class DocumentedClient
{
    /// <param name="heading">The section.</param>
    /// <param name="language">The language of the fenced code block.</param>
    public static string Read(string heading, string language)
    {
        var section = RepositoryRoot.Read("docs/service/clients.md").Split($"\n## {heading}\n")[1].Split("\n## ")[0];
        return section.Split($"\n```{language}\n")[1].Split("\n```")[0] + "\n";
    }
}
