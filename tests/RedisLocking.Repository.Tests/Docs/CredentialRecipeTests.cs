using System.Reflection;
using Microsoft.CodeAnalysis;

namespace RedisLocking.Repository.Tests.Docs;

/// <summary>Verifies the recipes for Aspire and Microsoft Entra ID against the client that their packages bring, which is older than ours.</summary>
[Tier.Unit]
public sealed class CredentialRecipeTests
{
    [Fact]
    public void Credential_recipes_compile_against_the_client_version_that_Aspire_brings()
    {
        var metadata = typeof(CredentialRecipeTests).Assembly.GetCustomAttributes<AssemblyMetadataAttribute>();
        var clientPath = metadata.Single(attribute => attribute.Key == "AspireClient").Value!;
        var references = new Dictionary<string, MetadataReference>(RuntimeReferences.ByName)
        {
            ["StackExchange.Redis"] = MetadataReference.CreateFromFile(clientPath),
        };

        // SnippetTests verifies that the page contains the regions of this file.
        var recipes = RepositoryFiles.Read("tests/RedisLocking.Repository.Tests/Snippets/Credentials.cs");

        ProgramText.Compile(recipes, references.Values).ShouldBeEmpty();
    }
}
