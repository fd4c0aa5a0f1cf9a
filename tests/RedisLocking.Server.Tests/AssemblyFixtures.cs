using RedisLocking.TestSupport;

[assembly: AssemblyFixture(typeof(RedisServerFixture))]
[assembly: Extended]
