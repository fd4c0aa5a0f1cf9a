namespace RedisLocking.Repository.Tests.Layers;

/// <summary>The layers inside src/RedisLocking.Testing.</summary>
[Tier.Unit]
public sealed class TestingLayerTests
{
    private static readonly LayerTable Table = new(
        ["Faults", "History"],
        ["Leases"],
        ["Administration", "Idempotency", "Jobs", "Locks"],
        ["Elections", "Sessions"],
        [SourceFolders.Root],
        ["DependencyInjection"]);

    private static readonly SourceFolders Testing = SourceFolders.OfProject("RedisLocking.Testing");

    [Fact]
    public void The_project_keeps_the_order_of_its_folders() => Table.FindViolations(Testing).ShouldBeEmpty();

    [Fact]
    public void The_project_binds_here_as_it_does_in_its_own_build()
    {
        Testing.Errors.ShouldBeEmpty();
        Testing.FindUses().ShouldContain(use => use.From == "Leases" && use.To == "Faults");
    }
}
