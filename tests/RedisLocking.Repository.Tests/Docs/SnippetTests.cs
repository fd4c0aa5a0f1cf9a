namespace RedisLocking.Repository.Tests.Docs;

/// <summary>Verifies that every C# block in the documents is a region of compiled code or a complete program (see <see cref="ProgramTests"/>).</summary>
[Tier.Unit]
public sealed class SnippetTests
{
    private const string Markdown = "Use it:\n\n<!-- snippet: use -->\n```csharp\nvar a = 1;\nif (a > 0)\n    a = 2;\n```\n";
    private const string Source = "    #region use\n    var a = 1;\n    if (a > 0)\n        a = 2;\n    #endregion\n";

    [Fact]
    public void Documented_code_matches_the_compiled_snippets()
    {
        var regions = RepositoryFiles.Find("tests/RedisLocking.Repository.Tests/Snippets", "*.cs")
            .Concat(RepositoryFiles.Find("tests/System/RedisLocking.Recipes.Tests", "*.cs"))
            .Concat(RepositoryFiles.Find("tests/RedisLocking.EntityFrameworkCore.Tests/Snippets", "*.cs"))
            .Concat(RepositoryFiles.Find("tests/RedisLocking.Testing.Tests/Snippets", "*.cs"))
            .Concat(RepositoryFiles.Find("tests/RedisLocking.SetUp.Tests/Pipelines", "*.cs"))
            .Concat(RepositoryFiles.Find("tests/RedisLocking.MediatR.Tests/Containers", "*.cs"))
            .Concat(RepositoryFiles.Find("tests/RedisLocking.MediatR.Tests/Snippets", "*.cs"))
            .Concat(RepositoryFiles.Find("tests/System/RedisLocking.ExactlyOnce.Tests/Wallets", "*.cs"))
            .Concat(RepositoryFiles.Find("tests/System/LayeredShop", "*.cs"))
            .Concat(RepositoryFiles.Find("samples", "*.cs"))
            .Concat(RepositoryFiles.Find("tests/RedisLocking.Server.Tests/Clients", "*.cs"))
            .SelectMany(path => SourceRegion.Find(path, RepositoryFiles.Read(path))).ToList();
        if (Environment.GetEnvironmentVariable("UPDATE_DOCS") == "1")
        {
            foreach (var path in RepositoryDocuments.Paths)
                File.WriteAllText(RepositoryFiles.FullPath(path), SnippetWriter.Rewrite(RepositoryFiles.Read(path), regions));
        }

        SnippetRules.FindViolations(RepositoryDocuments.FindCodeBlocks(), regions).ShouldBeEmpty();
    }

    [Theory]
    [InlineData("")]
    [InlineData("   ")]
    public void Rewrite_replaces_an_outdated_snippet_and_preserves_other_content(string indentation)
    {
        var regions = SourceRegion.Find("Snippet.cs", Source);
        var before = "<!-- snippet: use -->\n```csharp\nold\n```\n\n```csharp\nother\n```\n";
        var after = before.Replace("old", "var a = 1;\nif (a > 0)\n    a = 2;");

        SnippetWriter.Rewrite(Indent(before), regions).ShouldBe(Indent(after));

        string Indent(string text) => string.Join('\n', text.Split('\n').Select(line => line.Length == 0 ? line : indentation + line));
    }

    [Fact]
    public void Snippet_with_different_indentation_is_not_reported() => FindViolations(Markdown, Source).ShouldBeEmpty();

    [Fact]
    public void Outdated_snippet_is_reported_with_the_compiled_code() =>
        FindViolations(Markdown, Source.Replace("a = 2", "a = 3")).ShouldHaveSingleItem()
            .ShouldBe("README.md:4: differs from Snippet.cs:1, which reads\nvar a = 1;\nif (a > 0)\n    a = 3;");

    [Theory]
    [InlineData("```csharp")]
    [InlineData("```cs")]
    [InlineData("   ```C#")]
    public void Code_block_without_a_snippet_name_is_reported(string fence) =>
        FindViolations($"{fence}\nvar a = 1;\n```\n", "").ShouldHaveSingleItem().ShouldStartWith("README.md:1: this C# block isn't compiled");

    [Fact]
    public void Complete_program_needs_no_snippet_name() =>
        FindViolations("```csharp\nusing RedisLocking;\n\nvar a = 1;\n```\n", "").ShouldBeEmpty();

    [Fact]
    public void Snippet_name_without_a_region_is_reported() =>
        FindViolations(Markdown, "").ShouldBe(["README.md:4: there is no region use"]);

    [Fact]
    public void Region_that_no_document_uses_is_reported() =>
        FindViolations("```sh\ndotnet run # ```csharp\n```\n", Source).ShouldBe(["Snippet.cs:1: no document shows the region use"]);

    [Fact]
    public void Duplicate_region_names_are_reported() =>
        FindViolations(Markdown, Source + Source).ShouldBe(["Snippet.cs:1 and Snippet.cs:6 are both named use"]);

    private static IReadOnlyList<string> FindViolations(string markdown, string source) =>
        SnippetRules.FindViolations(DocumentCode.Find("README.md", markdown), SourceRegion.Find("Snippet.cs", source));
}
