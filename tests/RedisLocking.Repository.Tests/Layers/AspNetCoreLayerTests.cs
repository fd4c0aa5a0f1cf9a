namespace RedisLocking.Repository.Tests.Layers;

/// <summary>The layers inside src/RedisLocking.AspNetCore.</summary>
[Tier.Unit]
public sealed class AspNetCoreLayerTests
{
    private static readonly LayerTable Table = new(
        ["Configuration"],
        ["Diagnostics", "Fencing", "HealthChecks", "Leases", "Optimistic", "Problems", "Responses", "Values"],
        ["Endpoints", "Rejections"],
        ["Idempotency"],
        ["ApiDescriptions", "Requests", "Transactions"],
        ["Frameworks"],
        ["SetUp"],
        ["DependencyInjection"]);

    private static readonly SourceFolders Adapter = SourceFolders.OfProject("RedisLocking.AspNetCore");

    [Fact]
    public void The_adapter_keeps_the_order_of_its_folders() => Table.FindViolations(Adapter).ShouldBeEmpty();

    [Fact]
    public void The_adapter_binds_here_as_it_does_in_its_own_build()
    {
        // A generator writes the rest of this class.
        Adapter.Errors.Where(error => !error.StartsWith("Problems/ProblemJson.cs", StringComparison.Ordinal)).ShouldBeEmpty();
        Adapter.FindUses().ShouldContain(use => use.From == "Requests" && use.To == "Endpoints");
    }
}
