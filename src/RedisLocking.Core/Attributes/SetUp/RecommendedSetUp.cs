namespace RedisLocking.Core.Attributes.SetUp;

/// <summary>Is among the services after <c>AddRedisLocks</c>. Mistakes then stop the start that the older calls must let pass.</summary>
internal sealed class RecommendedSetUp
{
    public static bool IsIn(IServiceProvider services) => services.GetService(typeof(RecommendedSetUp)) is not null;
}
