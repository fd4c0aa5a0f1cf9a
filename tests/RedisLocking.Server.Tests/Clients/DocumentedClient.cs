using RedisLocking.TestSupport;

namespace RedisLocking.Server.Tests.Clients;

/// <summary>Reads the example programs from docs/service/clients.md.</summary>
internal static class DocumentedClient
{
    /// <summary>Returns the first code block of a language in a section.</summary>
    /// <param name="heading">The section.</param>
    /// <param name="language">The language of the fenced code block.</param>
    public static string Read(string heading, string language)
    {
        var section = RepositoryRoot.Read("docs/service/clients.md").Split($"\n## {heading}\n")[1].Split("\n## ")[0];
        return section.Split($"\n```{language}\n")[1].Split("\n```")[0] + "\n";
    }
}
