namespace RedisLocking.TestSupport;

/// <summary>Provides a shared Redis server. A test that pauses, kills, or reconfigures the server must start a dedicated one.</summary>
public sealed class RedisServerFixture() : SharedServerFixture<RedisServer>(() => RedisServer.StartAsync())
{
    /// <inheritdoc/>
    protected override void CheckRunningTest() => RedisSource.RequireSupportedTestAsync(new RedisServerOptions()).GetAwaiter().GetResult();
}
