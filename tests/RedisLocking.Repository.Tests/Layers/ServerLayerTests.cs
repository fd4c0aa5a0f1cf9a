namespace RedisLocking.Repository.Tests.Layers;

/// <summary>The layers inside src/RedisLocking.Server.</summary>
[Tier.Unit]
public sealed class ServerLayerTests
{
    private static readonly LayerTable Table = new(
        ["Diagnostics", "Json", "Problems", "Settings"],
        ["ApiKeys", "Bodies", "Configuration", "Names", "Streaming"],
        ["Limits", "Stores"],
        ["Events", "Idempotency", "Reserve"],
        ["Overview"],
        ["Contention", "Leases", "Sequences", "Shutdown", "Telemetry"],
        ["Jobs", "Status", "Values"],
        ["Changes", "Transactions"],
        ["ApiDescription", "Dashboard", "Locks"],
        ["Elections"],
        [SourceFolders.Root]);

    private static readonly SourceFolders Server = SourceFolders.OfProject("RedisLocking.Server");

    [Fact]
    public void The_service_keeps_the_order_of_its_folders() => Table.FindViolations(Server).ShouldBeEmpty();
}
