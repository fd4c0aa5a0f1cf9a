namespace RedisLocking.Repository.Tests.Docs;

[Tier.Unit]
public sealed class RepositoryDocumentTests
{
    [Theory]
    [InlineData("README.md")]
    [InlineData("CHANGELOG.md")]
    [InlineData("CONTRIBUTING.md")]
    [InlineData("SECURITY.md")]
    [InlineData("LICENSE")]
    public void Standard_repository_document_exists(string path) => RepositoryFiles.Read(path).ShouldNotBeNullOrWhiteSpace();

    [Fact]
    public void Changelog_has_an_Unreleased_section() =>
        RepositoryFiles.Read("CHANGELOG.md").ReplaceLineEndings("\n").Split('\n').ShouldContain("## Unreleased");

    [Fact]
    public void Packages_and_repository_use_the_same_license()
    {
        RepositoryFiles.Read("LICENSE").ShouldStartWith("MIT License");
        RepositoryFiles.Read("Directory.Build.props").ShouldContain("<PackageLicenseExpression>MIT</PackageLicenseExpression>");
    }
}
