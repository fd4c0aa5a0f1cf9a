namespace RedisLocking.TestSupport;

/// <summary>Provides a shared MariaDB or MySQL server. Each test uses a separate database.</summary>
public sealed class MySqlServerFixture() : SharedServerFixture<MySqlServer>(MySqlServer.StartAsync);
