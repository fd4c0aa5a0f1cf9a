namespace RedisLocking.TestSupport;

/// <summary>A PostgreSQL that tests share. Each test has tables of its own.</summary>
public sealed class PostgresServerFixture() : SharedServerFixture<PostgresServer>(PostgresServer.StartAsync);
