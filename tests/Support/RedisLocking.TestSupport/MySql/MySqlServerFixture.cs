namespace RedisLocking.TestSupport;

/// <summary>A MariaDB or MySQL that tests share. Each test has a database of its own.</summary>
public sealed class MySqlServerFixture() : SharedServerFixture<MySqlServer>(MySqlServer.StartAsync);
