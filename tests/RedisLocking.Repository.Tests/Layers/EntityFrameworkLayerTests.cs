namespace RedisLocking.Repository.Tests.Layers;

/// <summary>The layers inside src/RedisLocking.EntityFrameworkCore, as the architecture page lists them.</summary>
[Tier.Unit]
public sealed class EntityFrameworkLayerTests
{
    private static readonly SourceFolders Package = SourceFolders.OfProject("RedisLocking.EntityFrameworkCore");

    [Fact]
    public void The_package_keeps_the_order_of_its_folders()
    {
        var rows = Docs.MarkdownTable.Find("docs/contributing/architecture.md", "folders of the package").Rows;

        new LayerTable([.. rows.Select(row => row[0].Replace("`", "", StringComparison.Ordinal).Split(", "))]).FindViolations(Package).ShouldBeEmpty();
    }

    [Fact]
    public void The_package_binds_here_as_it_does_in_its_own_build()
    {
        // A generator writes the expressions of this class.
        Package.Errors.Where(error => !error.StartsWith("Commands/RawSql.cs", StringComparison.Ordinal)).ShouldBeEmpty();
        Package.FindUses().ShouldContain(use => use.From == "Interceptors" && use.To == "Commands");
    }
}
