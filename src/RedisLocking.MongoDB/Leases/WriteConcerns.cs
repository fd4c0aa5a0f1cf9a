using MongoDB.Driver;

namespace RedisLocking.Mongo;

/// <summary>Provides the write concern for fenced writes.</summary>
internal static class WriteConcerns
{
    /// <summary>
    /// Requires a majority, because a token that a failover rolls back would let a previous holder write again. The application's timeout and journal
    /// settings are preserved.
    /// </summary>
    public static WriteConcern WithMajority(this WriteConcern concern) => concern.With(mode: "majority");
}
