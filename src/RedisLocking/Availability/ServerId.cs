using System.Net;

namespace RedisLocking.Availability;

/// <summary>Identifies a part of a Redis deployment that can fail independently of the others.</summary>
/// <param name="Identity">A name, the address of a shard, or the number of a hash slot.</param>
internal readonly record struct ServerId(object Identity)
{
    /// <summary>Gets the ID of the server that receives all calls of a connection.</summary>
    public static ServerId Primary { get; } = new(nameof(Primary));

    /// <summary>Gets the ID for calls whose server isn't known. The failure of such a call reveals nothing about other calls.</summary>
    public static ServerId Unknown { get; } = new(nameof(Unknown));

    public static ServerId ForShard(EndPoint primary) => new(primary);

    public static ServerId ForMigratingSlot(int slot) => new(slot);
}
