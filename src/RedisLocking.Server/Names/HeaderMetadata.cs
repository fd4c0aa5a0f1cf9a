namespace RedisLocking.Server.Names;

/// <summary>Describes a request header of an endpoint in the OpenAPI document.</summary>
internal sealed record RequestHeader(string Name, string Description, int? MaxLength = null);

/// <summary>Describes a response header of an endpoint in the OpenAPI document, for the given status codes.</summary>
internal sealed record ResponseHeader(string Name, string Description, params int[] Statuses);
