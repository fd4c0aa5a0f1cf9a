using RedisLocking.TestSupport;

// This server is shared by tests that don't disrupt it. A test that disrupts a server starts its own.
[assembly: AssemblyFixture(typeof(RedisServerFixture))]
