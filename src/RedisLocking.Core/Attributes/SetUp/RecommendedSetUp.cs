namespace RedisLocking.Core.Attributes.SetUp;

/// <summary>
/// A marker service that indicates that the application has called <c>AddRedisLocks</c>. If it's registered, startup fails for configuration errors
/// that the older registration methods tolerate for compatibility.
/// </summary>
internal sealed class RecommendedSetUp
{
    public static bool IsRegistered(IServiceProvider services) => services.GetService(typeof(RecommendedSetUp)) is not null;
}
