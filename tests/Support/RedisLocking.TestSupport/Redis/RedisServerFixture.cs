namespace RedisLocking.TestSupport;

/// <summary>A Redis that tests share. A test that stops, kills or configures its server starts its own.</summary>
public sealed class RedisServerFixture() : SharedServerFixture<RedisServer>(() => RedisServer.StartAsync())
{
    /// <inheritdoc/>
    protected override void CheckRunningTest() => RedisSource.CheckAsync(new RedisServerOptions()).GetAwaiter().GetResult();
}
