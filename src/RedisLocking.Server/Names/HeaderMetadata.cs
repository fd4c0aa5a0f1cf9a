namespace RedisLocking.Server.Names;

/// <summary>A header that an endpoint reads, for the OpenAPI document.</summary>
internal sealed record RequestHeader(string Name, string Description, int? MaxLength = null);

/// <summary>A header that an endpoint sends with these statuses, for the OpenAPI document.</summary>
internal sealed record ResponseHeader(string Name, string Description, params int[] Statuses);
