using System.Collections.Frozen;

namespace RedisLocking.Server.ApiDescription;

/// <summary>The names of the operations in generated clients, and notes for callers.</summary>
internal static class OperationTexts
{
    private const string Renewal = "Renew the lease every third of its TTL. The answer `410` to a repeated request means that the lease of the first one has ended.";

    private static readonly FrozenDictionary<string, (string Id, string? Description)> Texts = new Dictionary<string, (string, string?)>(StringComparer.Ordinal)
    {
        ["POST /v1/locks/{name}"] = ("acquireLock", Renewal),
        ["GET /v1/locks"] = ("listLocks", "The listing has no order. A page may be empty although more follow: go on until `next` is null."),
        ["GET /v1/locks/{name}"] = ("getLock", null),
        ["DELETE /v1/locks/{name}"] = ("forceReleaseLock", "The code of the holders goes on. Only a resource that compares fencing tokens refuses their later writes."),
        ["GET /v1/overview"] = ("searchLocks", "For dashboards. What is shown of a lock is read from the store, and which locks there are may be some seconds old."),
        ["GET /v1/waits"] = ("listWaits", "Lists callers of the .NET library on the same Redis, and no clients of this service. `prefix` applies to the lock that a caller waits for."),
        ["GET /v1/leases/{lease}"] = ("getLease", null),
        ["PUT /v1/leases/{lease}"] = ("renewLease", "`410` is final: stop working, because somebody else may hold the lock. After a `503`, try again until the TTL is over."),
        ["DELETE /v1/leases/{lease}"] = ("releaseLease", null),
        ["PUT /v1/leases/{lease}/value"] = ("proclaimValue", null),
        ["POST /v1/elections/{name}"] = ("campaign", Renewal),
        ["GET /v1/elections/{name}"] = ("getLeader", null),
        ["GET /v1/events"] = ("followEvents", "Events are for people and dashboards. No lock depends on them."),
        ["GET /v1/history/{name}"] = ("getHistory", null),
        ["GET /v1/contention"] = ("getContention", null),
        ["GET /v1/service"] = ("getService", null),
        ["GET /v1/kv"] = ("listValues", "The values come in the order of the bytes of their keys. The first listing builds an index, which takes longer the more keys the store has."),
        ["GET /v1/changes"] = ("followChanges", "An event stream begins after `Last-Event-ID`, after `after`, or now. If it falls behind the history, it ends with the event `compacted`."),
        ["PUT /v1/changes"] = ("keepHistory", null),
        ["DELETE /v1/changes"] = ("removeHistory", null),
        ["GET /v1/kv/{key}"] = ("getValue", "The header `ETag` has the version, which a change needs in `If-Match`."),
        ["PUT /v1/kv/{key}"] = ("putValue", "It needs the header `If-Match` or `If-None-Match`."),
        ["DELETE /v1/kv/{key}"] = ("deleteValue", "It needs the header `If-Match`."),
        ["POST /v1/kv"] = ("executeTransaction", "If all comparisons are true, `then` is executed, otherwise `else`."),
        ["GET /v1/sequences/{name}"] = ("peekSequence", null),
        ["POST /v1/sequences/{name}"] = ("takeNumbers", "A request that is sent again takes other numbers."),
        ["PUT /v1/sequences/{name}"] = ("setSequence", null),
        ["PATCH /v1/sequences/{name}"] = ("moveSequence", null),
    }.ToFrozenDictionary(StringComparer.Ordinal);

    public static (string? Id, string? Description) Of(string method, string path) => Texts.GetValueOrDefault($"{method} {path}");
}
