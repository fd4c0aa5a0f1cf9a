namespace RedisLocking.Core.Requests.Providers;

/// <summary>A marker service that indicates that the application's database records fencing tokens.</summary>
internal sealed class FencedDatabase;
