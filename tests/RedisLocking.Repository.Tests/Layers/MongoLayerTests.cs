namespace RedisLocking.Repository.Tests.Layers;

/// <summary>The folders of src/RedisLocking.MongoDB.</summary>
[Tier.Unit]
public sealed class MongoLayerTests
{
    private static readonly LayerTable Table = new(["Leases"], ["Documents"], ["Transactions"], ["DependencyInjection"]);

    private static readonly SourceFolders Mongo = SourceFolders.OfProject("RedisLocking.MongoDB");

    [Fact]
    public void The_package_keeps_the_order_of_its_folders() => Table.FindViolations(Mongo).ShouldBeEmpty();

    [Fact]
    public void The_package_binds_here_as_it_does_in_its_own_build() => Mongo.Errors.ShouldBeEmpty();
}
