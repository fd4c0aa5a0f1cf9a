namespace RedisLocking.Repository.Tests.Parts;

[Tier.Unit]
public sealed class PartTableTests
{
    private static readonly PartTable Table = new(
        """
        # A comment.
        part Low
        part High  Low

        path Low   src/Low/
        path High  src/High/ src/Low/Extras/ src/Low/Extra.cs
        allow src/Low/Setup/ src/Low/Extras/
        """);

    [Theory]
    [InlineData("src/Low/A.cs", "Low")]
    [InlineData("src/Low/New/A.cs", "Low")]
    [InlineData("src/Low/Extras/A.cs", "High")]
    [InlineData("src/Low/Extra.cs", "High")]
    [InlineData("src/Low/Extra.csproj", "Low")]
    [InlineData("src/Lower/A.cs", null)]
    public void Longest_matching_path_determines_the_owner(string file, string? owner) => Table.FindOwner(file).ShouldBe(owner);

    [Theory]
    [InlineData("src/Low/A.cs", "src/Low/B.cs", true)]
    [InlineData("src/High/A.cs", "src/Low/B.cs", true)]
    [InlineData("src/Low/A.cs", "src/High/B.cs", false)]
    [InlineData("src/Low/A.cs", "src/Low/Extras/B.cs", false)]
    [InlineData("src/Low/Setup/A.cs", "src/Low/Extras/B.cs", true)]
    [InlineData("src/Low/Setup/A.cs", "src/High/B.cs", false)]
    public void Dependency_on_a_higher_part_requires_an_exception(string file, string usedFile, bool isAllowed) =>
        Table.MayUse(file, usedFile).ShouldBe(isAllowed);
}
