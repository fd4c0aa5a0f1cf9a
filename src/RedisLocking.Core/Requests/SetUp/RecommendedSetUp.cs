namespace RedisLocking.Core.Requests.SetUp;

/// <summary>
/// A marker service that indicates that the application has called <c>AddRedisLocks</c>. It enables behavior that the older registration methods omit for
/// compatibility, such as failing at startup for more configuration errors.
/// </summary>
internal sealed class RecommendedSetUp
{
    public static bool IsRegistered(IServiceProvider services) => services.GetService(typeof(RecommendedSetUp)) is not null;
}
