using RedisLocking.Server.Events;

namespace RedisLocking.Server.Tests.Events;

[Tier.Unit]
public sealed class ReplicaIdTests
{
    [Theory]
    [InlineData(0)]
    [InlineData(15)]
    [InlineData(int.MaxValue)]
    public void DatabaseOf_AReplicaOfThisVersion_IsItsDatabase(int database)
    {
        var id = ReplicaId.New(database);

        id.Length.ShouldBe(ReplicaId.Length);
        ReplicaId.DatabaseOf(id).ShouldBe(database);
        ReplicaId.New(database).ShouldNotBe(id);
    }

    [Fact]
    public void DatabaseOf_ARandomGuid_IsUnknown()
    {
        for (var attempt = 0; attempt < 1000; attempt++)
            ReplicaId.DatabaseOf(Guid.NewGuid().ToByteArray()).ShouldBeNull();
    }
}
