using System.Diagnostics.Metrics;
using Microsoft.Extensions.DependencyInjection;
using RedisLocking.TestSupport;

namespace RedisLocking.Optimistic.Tests;

[Tier.Redis]
public sealed class StoreMetricsTests : DedicatedRedisTestBase
{
    private readonly Measurements _measured = new();
    private ServiceProvider _services = null!;

    private IVersionedStore Store => _services.GetRequiredService<IVersionedStore>();

    public override async ValueTask InitializeAsync()
    {
        await base.InitializeAsync();
        _services = new ServiceCollection()
            .AddSingleton<IMeterFactory>(_measured)
            .AddRedisOptimisticStore(Server.ConnectionString, options => options.OperationDeadline = TestTimeouts.ServerCall)
            .BuildServiceProvider();
    }

    public override async ValueTask DisposeAsync()
    {
        await _services.DisposeAsync();
        await base.DisposeAsync();
        _measured.Dispose();
    }

    [Fact]
    public async Task Store_calls_are_measured_by_operation_and_result()
    {
        await Store.PutAsync("a", 1);
        await Store.Sequence("invoice").NextAsync(1);
        await Server.CliAsync("SET", "store:{b}", "unrelated data");
        await Should.ThrowAsync<StoreUnavailableException>(async () => await Store.PutAsync("b", 1));

        CountCalls("transact", "answered").ShouldBe(1);
        CountCalls("sequence", "answered").ShouldBe(1);
        CountCalls("transact", "failed").ShouldBe(1);
    }

    [Fact]
    public async Task Large_listing_is_split_into_multiple_calls()
    {
        // Build the index first, so that its calls aren't measured.
        await Store.CountAsync(KeyRange.All);
        await Task.WhenAll(Enumerable.Range(0, 600).Select(async index => await Store.PutAsync($"key:{index}", index)));
        var callsBefore = CountCalls("list", "answered");

        // In Redis, a page contains at most 250 entries, regardless of the limit.
        (await Store.ListAsync<int>(KeyRange.All, limit: 1000)).Entries.Count.ShouldBe(250);

        CountCalls("list", "answered").ShouldBe(callsBefore + 1);
        (await Store.ListAllAsync<int>(KeyRange.All).CountAsync()).ShouldBe(600);
    }

    [Fact]
    public async Task Metrics_count_watches_and_their_changes_and_reads_of_compacted_history()
    {
        await Store.History.EnableAsync(new HistoryLimits());
        var first = (await Store.PutAsync("a", 1)).ModifyRevision;
        var second = (await Store.PutAsync("a", 2)).ModifyRevision;

        await using (var watch = Store.WatchAsync<int>(KeyRange.All, after: first).GetAsyncEnumerator())
        {
            (await watch.MoveNextAsync()).ShouldBeTrue();
            _measured.Sum("redislocking.store.watches", "").ShouldBe(1);
        }

        await Store.History.CompactAsync(second);
        await Should.ThrowAsync<HistoryCompactedException>(async () => await Store.GetAsOfAsync<int>("a", first));

        _measured.Sum("redislocking.store.watches", "").ShouldBe(0);
        _measured.Sum("redislocking.store.watch.changes", "").ShouldBe(1);
        _measured.Sum("redislocking.store.history.misses", "").ShouldBe(1);
    }

    private int CountCalls(string operation, string result) =>
        _measured.Count("redislocking.store.call.duration", $"redislocking.operation={operation} redislocking.result={result}");
}
