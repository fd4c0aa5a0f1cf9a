namespace RedisLocking.Repository.Tests.Layers;

/// <summary>The folders of src/RedisLocking.Fencing: each guards another kind of resource, and knows nothing of the others.</summary>
[Tier.Unit]
public sealed class FencingLayerTests
{
    private static readonly LayerTable Table = new(["Http", "Sql"], ["Cleanup"]);

    private static readonly SourceFolders Fencing = SourceFolders.OfProject("RedisLocking.Fencing");

    [Fact]
    public void No_kind_of_resource_knows_of_another() => Table.FindViolations(Fencing).ShouldBeEmpty();

    [Fact]
    public void The_project_binds_here_as_it_does_in_its_own_build() => Fencing.Errors.ShouldBeEmpty();
}
