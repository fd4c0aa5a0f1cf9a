namespace RedisLocking.Repository.Tests.Layers;

/// <summary>The layers inside src/RedisLocking.Optimistic.</summary>
[Tier.Unit]
public sealed class OptimisticLayerTests
{
    private static readonly LayerTable Table = new(
        ["Configuration", "Diagnostics", "Keys"],
        ["Calls"],
        ["History", "Lifetimes", "Listing", "Sequences", "Transactions"],
        [SourceFolders.Root],
        ["DependencyInjection"]);

    private static readonly SourceFolders Store = SourceFolders.OfProject("RedisLocking.Optimistic");

    [Fact]
    public void The_store_keeps_the_order_of_its_folders() => Table.FindViolations(Store).ShouldBeEmpty();

    [Fact]
    public void The_store_binds_here_as_it_does_in_its_own_build()
    {
        Store.Errors.ShouldBeEmpty();
        Store.FindUses().ShouldContain(use => use.From == "Transactions" && use.To == "Calls");
    }
}
