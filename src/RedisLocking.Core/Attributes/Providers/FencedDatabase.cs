namespace RedisLocking.Core.Attributes.Providers;

/// <summary>Is among the services of an application whose database remembers fencing tokens.</summary>
internal sealed class FencedDatabase;
