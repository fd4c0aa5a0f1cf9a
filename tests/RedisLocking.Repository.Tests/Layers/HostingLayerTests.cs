namespace RedisLocking.Repository.Tests.Layers;

/// <summary>The folders of src/RedisLocking.Hosting.</summary>
[Tier.Unit]
public sealed class HostingLayerTests
{
    private static readonly LayerTable Table = new(["Diagnostics", "Lifetimes", "Retries"], ["Elections", "Jobs"], ["HealthChecks", "DependencyInjection"]);

    private static readonly SourceFolders Hosting = SourceFolders.OfProject("RedisLocking.Hosting");

    [Fact]
    public void The_adapter_keeps_the_order_of_its_folders() => Table.FindViolations(Hosting).ShouldBeEmpty();

    [Fact]
    public void The_adapter_binds_here_as_it_does_in_its_own_build() => Hosting.Errors.ShouldBeEmpty();
}
