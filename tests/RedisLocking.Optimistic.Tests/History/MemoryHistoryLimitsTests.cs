using Microsoft.Extensions.Time.Testing;
using RedisLocking.TestSupport;

namespace RedisLocking.Optimistic.Tests.History;

/// <summary>Tests the history limits of the in-memory store with a fake clock.</summary>
[Tier.Unit]
public sealed class MemoryHistoryLimitsTests
{
    private readonly FakeTimeProvider _time = new();
    private readonly InMemoryVersionedStore _store;

    public MemoryHistoryLimitsTests() => _store = new InMemoryVersionedStore(timeProvider: _time);

    [Fact]
    public async Task Read_after_an_idle_period_does_not_invalidate_watches()
    {
        await _store.History.EnableAsync(new HistoryLimits { MaxAge = TimeSpan.FromHours(1) });
        var lastRevision = (await _store.PutAsync("a", 1)).ModifyRevision;
        _time.Advance(TimeSpan.FromMinutes(61));

        await _store.GetAsync<int>("a");

        (await _store.ListChangesAsync<int>(KeyRange.All, lastRevision).ToListAsync()).ShouldBeEmpty();
        var watch = _store.WatchAsync<int>(KeyRange.All, lastRevision).FirstAsync().AsTask();
        await _store.PutAsync("a", 2);
        (await watch.WithTestTimeout()).Entry!.Value.ShouldBe(2);
    }

    [Fact]
    public async Task MaxVersions_trims_versions_that_are_older_than_one_minute()
    {
        await _store.History.EnableAsync(new HistoryLimits { MaxVersions = 3 });
        var versions = new List<Entry<int>>();
        for (var number = 0; number < 10; number++)
            versions.Add(await _store.PutAsync("a", number));
        (await _store.GetAsOfAsync<int>("a", versions[0].ModifyRevision)).ShouldBe(versions[0]);

        _time.Advance(TimeSpan.FromMinutes(2));
        versions.Add(await _store.PutAsync("a", 10));

        foreach (var version in versions[^4..])
            (await _store.GetAsOfAsync<int>("a", version.ModifyRevision)).ShouldBe(version);
        (await Should.ThrowAsync<HistoryCompactedException>(async () => await _store.GetAsOfAsync<int>("a", versions[0].ModifyRevision)))
            .OldestRevision.ShouldBe(versions[^4].ModifyRevision);
    }
}
