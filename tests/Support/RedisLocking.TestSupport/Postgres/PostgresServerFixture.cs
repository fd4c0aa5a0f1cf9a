namespace RedisLocking.TestSupport;

/// <summary>Provides a shared PostgreSQL server. Each test uses separate tables.</summary>
public sealed class PostgresServerFixture() : SharedServerFixture<PostgresServer>(PostgresServer.StartAsync);
