namespace RedisLocking.Repository.Tests.Layers;

/// <summary>The layers inside src/RedisLocking.MediatR.</summary>
[Tier.Unit]
public sealed class MediatRLayerTests
{
    private static readonly LayerTable Table = new(
        ["Conflicts", "Diagnostics"],
        ["Requests"],
        ["Pipeline"],
        ["DependencyInjection"]);

    private static readonly SourceFolders Adapter = SourceFolders.OfProject("RedisLocking.MediatR");

    [Fact]
    public void The_adapter_keeps_the_order_of_its_folders() => Table.FindViolations(Adapter).ShouldBeEmpty();

    [Fact]
    public void The_adapter_binds_here_as_it_does_in_its_own_build()
    {
        Adapter.Errors.ShouldBeEmpty();
        Adapter.FindUses().ShouldContain(use => use.From == "DependencyInjection" && use.To == "Requests");
    }
}
