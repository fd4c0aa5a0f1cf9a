using RedisLocking;

[assembly: AssemblyFixture(typeof(RedisServerFixture))]
[assembly: ReadsLockAttributes(AttributePlaces.Messages)]
