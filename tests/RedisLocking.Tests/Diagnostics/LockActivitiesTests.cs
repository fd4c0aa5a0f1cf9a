using System.Diagnostics;
using RedisLocking.TestSupport;

namespace RedisLocking.Tests.Diagnostics;

[Collection(nameof(ActivityListenerTestGroup))]
[Tier.Redis]
public sealed class LockActivitiesTests(RedisServerFixture redis)
{
    [Fact]
    public async Task Acquire_and_release_spans_are_tagged_with_the_lock_and_the_result()
    {
        var prefix = Providers.NewPrefix();
        var name = $"{prefix}:order";
        var spans = new List<Activity>();
        using var listener = new ActivityListener
        {
            ShouldListenTo = source => source.Name == "RedisLocking",
            Sample = (ref _) => ActivitySamplingResult.AllDataAndRecorded,
            ActivityStopped = span =>
            {
                if (span.GetTagItem("redislocking.lock.name") is string tag && tag == name)
                    spans.Add(span);
            },
        };
        ActivitySource.AddActivityListener(listener);
        await using var locks = Providers.Open(redis.Server, options => options.KeyPrefix = prefix);

        var lease = await locks.Mutex(name).AcquireAsync(TimeSpan.Zero);
        await UntilTracedAsync(prefix, name);
        (await locks.Mutex(name).TryAcquireAsync()).ShouldBeNull();
        await lease.ReleaseAsync();
        await Eventually.BecomesTrueAsync(() => spans.Count == 3, "the release span has stopped");

        spans.Select(span => (span.OperationName, span.Kind, span.GetTagItem("redislocking.result"))).ShouldBe([
            ("lock.acquire", ActivityKind.Client, "granted"),
            ("lock.acquire", ActivityKind.Client, "conflict"),
            ("lock.release", ActivityKind.Client, "released")]);
        spans[0].GetTagItem("redislocking.fencing_token").ShouldBe(lease.FencingToken.Value);
        spans[0].GetTagItem("redislocking.lease.id").ShouldBe(lease.LeaseId);
        spans[0].Links.ShouldBeEmpty();
        spans[1].Links.ShouldHaveSingleItem().Context.TraceId.ShouldBe(spans[0].TraceId);
        spans.ShouldAllBe(span => (string?)span.GetTagItem("db.system.name") == "redis" && (string?)span.GetTagItem("redislocking.lock.kind") == "mutex");
    }

    [Fact]
    public async Task Waiter_span_links_to_the_trace_of_the_holder_in_another_process()
    {
        var prefix = Providers.NewPrefix();
        var name = $"{prefix}:order";
        using var source = new ActivitySource(prefix);
        using var listener = new ActivityListener
        {
            ShouldListenTo = candidate => candidate.Name == "RedisLocking" || candidate == source,
            Sample = (ref _) => ActivitySamplingResult.AllDataAndRecorded,
        };
        ActivitySource.AddActivityListener(listener);
        await using var holderLocks = Providers.Open(redis.Server, options => options.KeyPrefix = prefix);
        await using var waiterLocks = Providers.Open(redis.Server, options => options.KeyPrefix = prefix);
        await (await waiterLocks.Mutex("connect").AcquireAsync(TimeSpan.Zero)).DisposeAsync();
        Activity? waiterSpan = null;
        using var waiterSpanListener = new ActivityListener
        {
            ShouldListenTo = candidate => candidate.Name == "RedisLocking",
            ActivityStopped = span =>
            {
                var isAcquireOfLock = span.OperationName == "lock.acquire" && span.GetTagItem("redislocking.lock.name") is string tag && tag == name;
                if (isAcquireOfLock && span.Links.Any())
                    waiterSpan = span;
            },
        };
        ActivitySource.AddActivityListener(waiterSpanListener);

        var holderSpan = source.StartActivity("the holder's request").ShouldNotBeNull();
        var lease = await holderLocks.Mutex(name).AcquireAsync(TimeSpan.Zero);
        holderSpan.Stop();

        // The waiter must not inherit the holder's trace from this async flow.
        Activity.Current = null;
        await UntilTracedAsync(prefix, name);
        var next = waiterLocks.Mutex(name).AcquireAsync(TimeSpan.FromMinutes(5)).AsTask();
        await Eventually.BecomesTrueAsync(async () => (await redis.Server.CliAsync("EXISTS", $"{prefix}:{{{name}}}:queue")).Number == 1, "a caller is waiting");
        await lease.DisposeAsync();
        var nextLease = await next.WithTestTimeout();

        waiterSpan.ShouldNotBeNull().Links.ShouldHaveSingleItem().Context.TraceId.ShouldBe(holderSpan.TraceId);
        await nextLease.DisposeAsync();
        await Eventually.BecomesTrueAsync(async () => await redis.Server.GetKeysAsync(prefix) is [_], "only the counter is left");
    }

    private Task UntilTracedAsync(string prefix, string name) => Eventually.BecomesTrueAsync(
        async () => (await redis.Server.CliAsync("EXISTS", $"{prefix}:{{{name}}}:trace")).Number == 1,
        "the trace context of the holder is stored");
}
