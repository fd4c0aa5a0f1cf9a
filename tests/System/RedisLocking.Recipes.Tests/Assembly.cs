using RedisLocking;

[assembly: AssemblyFixture(typeof(RedisServerFixture))]
[assembly: Extended]
[assembly: ReadsLockAttributes(AttributePlaces.Messages)]
