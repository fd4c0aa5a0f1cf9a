namespace RedisLocking.Repository.Tests.Layers;

/// <summary>The layers inside src/RedisLocking.</summary>
[Tier.Unit]
public sealed class EngineLayerTests
{
    private static readonly LayerTable Table = new(
        ["Configuration", "Timing", "Diagnostics"],
        ["Connections"],
        ["Scripting"],
        ["Leases", "Waiting", "Replicas", "HoldOffs"],
        ["Deadlocks"],
        ["Contention"],
        ["Mutexes", "Permits"],
        ["MultiLocks", "DetachedLeases", "Administration", "Idempotency", "Jobs", "Quorum", "Sessions"],
        ["Elections"],
        [SourceFolders.Root],
        ["DependencyInjection"]);

    private static readonly SourceFolders Engine = SourceFolders.OfProject("RedisLocking");

    [Fact]
    public void The_engine_keeps_the_order_of_its_folders() => Table.FindViolations(Engine).ShouldBeEmpty();

    [Fact]
    public void The_engine_binds_here_as_it_does_in_its_own_build()
    {
        Engine.Errors.ShouldBeEmpty();
        Engine.FindUses().ShouldContain(use => use.From == "Mutexes" && use.To == "Scripting");
    }
}
