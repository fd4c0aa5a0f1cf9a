namespace RedisLocking.TestSupport;

/// <summary>A Redis server that requires <see cref="SettingSpelling.Password"/>.</summary>
public sealed class SpellingServerFixture()
    : SharedServerFixture<RedisServer>(() => RedisServer.StartAsync(new RedisServerOptions { Password = SettingSpelling.Password }));
