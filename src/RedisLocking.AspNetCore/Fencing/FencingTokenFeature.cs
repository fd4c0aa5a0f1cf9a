namespace RedisLocking.AspNetCore.Fencing;

/// <summary>Contains the validated fencing token of a request.</summary>
internal sealed record FencingTokenFeature(FencingToken Token, string Resource) : IFencingTokenFeature;
