using Microsoft.AspNetCore.Http;

namespace RedisLocking.AspNetCore.Idempotency;

/// <summary>Returns all current endpoints of the application. Their order determines the names of stored records, so it must not change.</summary>
internal delegate IReadOnlyList<Endpoint> EndpointListProvider();
