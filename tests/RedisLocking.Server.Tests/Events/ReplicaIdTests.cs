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
}
