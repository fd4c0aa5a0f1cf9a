using RedisLocking.Optimistic;
using RedisLocking.TestSupport;

namespace RedisLocking.Samples.Tests.Patterns;

/// <summary>Tests entities with a version property, as used in App Engine data stores.</summary>
public sealed class VersionPropertyTests(RedisServerFixture redis) : PatternTest(redis)
{
    [Fact]
    public async Task Stale_entity_version_is_rejected_on_write_and_on_read()
    {
        await StoreA.PutAsync("ann", new Person { Salary = 1 });
        var stale = (await StoreA.GetValueAsync<Person>("ann"))!;
        await StoreB.RunAsync(async tx =>
        {
            var current = await tx.GetAsync<Person>("ann");
            tx.Put("ann", new Person { Salary = 7777, Version = current!.Version });
        });

        await Should.ThrowAsync<VersionConflictException>(() => StoreA.RunAsync(tx =>
        {
            tx.Put("ann", stale);
            return Task.CompletedTask;
        }));
        await Should.ThrowAsync<VersionConflictException>(async () => await StoreA.GetAsync<Person>("ann", stale.Version));

        (await StoreA.GetValueAsync<Person>("ann"))!.Salary.ShouldBe(7777);
    }

    private sealed class Person
    {
        public int Salary { get; set; }

        [Version]
        public long Version { get; set; }
    }
}
