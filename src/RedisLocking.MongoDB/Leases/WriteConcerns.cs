using MongoDB.Driver;

namespace RedisLocking.Mongo;

internal static class WriteConcerns
{
    /// <summary>A token that a failover undoes would let an earlier holder write again. The application's timeout and journal setting stay.</summary>
    public static WriteConcern WithMajority(this WriteConcern concern) => concern.With(mode: "majority");
}
