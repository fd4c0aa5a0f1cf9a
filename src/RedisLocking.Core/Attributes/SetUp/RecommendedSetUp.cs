namespace RedisLocking.Core.Attributes.SetUp;

/// <summary>A marker service that <c>AddRedisLocks</c> registers. Startup then fails for errors that the older registration methods must tolerate.</summary>
internal sealed class RecommendedSetUp
{
    public static bool IsRegistered(IServiceProvider services) => services.GetService(typeof(RecommendedSetUp)) is not null;
}
