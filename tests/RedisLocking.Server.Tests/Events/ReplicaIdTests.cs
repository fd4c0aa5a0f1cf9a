using RedisLocking.Server.Events;

namespace RedisLocking.Server.Tests.Events;

[Tier.Unit]
public sealed class ReplicaIdTests
{
    [Theory]
    [InlineData(0)]
    [InlineData(15)]
    [InlineData(int.MaxValue)]
    public void Instance_ID_encodes_its_database_number(int database)
    {
        var id = ReplicaId.Create(database);

        id.Length.ShouldBe(ReplicaId.Length);
        ReplicaId.GetDatabase(id).ShouldBe(database);
        ReplicaId.Create(database).ShouldNotBe(id);
    }

    // Without this version, an instance of 0.14.0 would accept the events of every logical database.
    [Fact]
    public void Instance_ID_is_a_version_8_GUID() => new Guid(ReplicaId.Create(database: 1)).Version.ShouldBe(8);
}
