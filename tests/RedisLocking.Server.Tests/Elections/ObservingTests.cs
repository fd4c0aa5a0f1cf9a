using System.Net;
using RedisLocking.Server.Tests.Hosting;
using RedisLocking.TestSupport;

namespace RedisLocking.Server.Tests.Elections;

/// <summary>Tests the stream of leader changes.</summary>
[Tier.Redis]
public sealed class ObservingTests(RedisServerFixture redis)
{
    public static TheoryData<string> Stores => ["memory", "redis"];

    [Theory]
    [MemberData(nameof(Stores))]
    public async Task Observer_receives_the_current_leader_and_later_changes(string store)
    {
        await using var service = await TestService.StartAsync(store, redis);
        var first = await service.Http.PostAsync("/v1/elections/billing", new { value = "first" });
        await using var leaderStream = await service.Http.ObserveAsync("billing");

        var (type, data) = (await leaderStream.NextAsync()).ShouldNotBeNull();
        type.ShouldBe("leader");
        data.GetProperty("name").GetString().ShouldBe("billing");
        data.GetProperty("value").GetString().ShouldBe("first");
        data.GetProperty("token").GetInt64().ShouldBe(first.Token);
        data.GetProperty("since").GetDateTimeOffset().ShouldBeGreaterThan(DateTimeOffset.UnixEpoch);

        // The line breaks in this value must not be interpreted as part of the event stream format.
        await service.Http.PutAsync(first.Lease + "/value", new { value = "a\r\n\ndata: b" });
        (await ReadLeaderValueAsync(leaderStream)).ShouldBe("a\r\n\ndata: b");
        await service.Http.DeleteAsync(first.Lease);
        (await ReadLeaderValueAsync(leaderStream)).ShouldBeNull();
        var second = await service.Http.PostAsync("/v1/elections/billing", new { value = "second" });

        // The service first acquires the leadership in its process and then detaches it, so an intermediate state can arrive first.
        await WaitForLeaderAsync(leaderStream, "second", second.Token);
    }

    [Fact]
    public async Task Observer_is_notified_when_there_is_no_leader()
    {
        await using var service = await TestService.StartAsync();
        await using var leaderStream = await service.Http.ObserveAsync("billing");

        var (type, data) = (await leaderStream.NextAsync()).ShouldNotBeNull();

        type.ShouldBe("nobody");
        data.GetProperty("name").GetString().ShouldBe("billing");
    }

    [Fact]
    public async Task Observer_on_another_instance_receives_the_final_leader()
    {
        var prefix = $"Redis:KeyPrefix={Guid.NewGuid():N}";
        await using var firstInstance = await TestService.StartAsync(redis.Server, prefix);
        await using var secondInstance = await TestService.StartAsync(redis.Server, prefix);
        await using var leaderStream = await secondInstance.Http.ObserveAsync("billing");

        for (var term = 0; term < 10; term++)
        {
            var elected = await firstInstance.Http.PostAsync("/v1/elections/billing", new { value = $"{term}", wait = "10s" });
            await firstInstance.Http.DeleteAsync(elected.Lease);
        }
        var last = await firstInstance.Http.PostAsync("/v1/elections/billing", new { value = "the last", wait = "10s" });

        await WaitForLeaderAsync(leaderStream, "the last", last.Token);
    }

    [Fact]
    public async Task Leader_stream_closes_when_the_name_becomes_a_mutex_or_the_service_stops()
    {
        await using var service = await TestService.StartAsync();
        await using var leaderStream = await service.Http.ObserveAsync("billing");
        (await ReadLeaderValueAsync(leaderStream)).ShouldBeNull();

        // Acquiring a mutex doesn't notify observers. They check again when any election changes.
        var mutex = await service.Http.PostAsync("/v1/locks/billing");
        await service.Http.PostAsync("/v1/elections/other", new { value = "a" });
        (await leaderStream.NextAsync()).ShouldBeNull();
        (await service.Http.GetAsync("/v1/elections/billing", ("Accept", "text/event-stream"))).Status.ShouldBe(HttpStatusCode.UnprocessableEntity);
        await service.Http.DeleteAsync(mutex.Lease);

        await using var reopenedStream = await service.Http.ObserveAsync("billing");
        (await ReadLeaderValueAsync(reopenedStream)).ShouldBeNull();
        await service.StopAsync().WithTestTimeout();
        (await reopenedStream.NextAsync()).ShouldBeNull();
    }

    [Fact]
    public async Task Observers_count_toward_MaxWaiting()
    {
        await using var service = await TestService.StartAsync("Service:MaxWaiting=1");
        var first = await service.Http.ObserveAsync("billing");
        (await first.NextAsync()).ShouldNotBeNull();

        var rejected = await service.Http.GetAsync("/v1/elections/billing", ("Accept", "text/event-stream"));
        rejected.Status.ShouldBe(HttpStatusCode.TooManyRequests);
        rejected.Problem.ShouldBe("too-many-requests");
        (await service.Http.GetAsync("/v1/elections/billing")).Status.ShouldBe(HttpStatusCode.NotFound);
        await first.DisposeAsync();

        await Eventually.BecomesTrueAsync(
            async () => (await service.Http.PostAsync("/v1/elections/billing", new { value = "a", wait = "1s" })).Status == HttpStatusCode.Created,
            "the observer no longer counts toward the limit");
    }

    [Theory]
    [InlineData("application/json", false)]
    [InlineData("*/*", false)]
    [InlineData("text/event-stream;q=0, */*", false)]
    [InlineData("TEXT/EVENT-STREAM", true)]
    [InlineData("application/json;q=0.5, text/event-stream", true)]
    public async Task Election_endpoint_streams_events_only_when_the_Accept_header_requests_them(string accept, bool isStream)
    {
        await using var service = await TestService.StartAsync("Service:MaxWaiting=1");

        // This observer reaches the limit, so a request for a stream can be recognized by its 429 response.
        await using var otherObserver = await service.Http.ObserveAsync("other");

        (await service.Http.GetAsync("/v1/elections/billing", ("Accept", accept))).Status
            .ShouldBe(isStream ? HttpStatusCode.TooManyRequests : HttpStatusCode.NotFound);
    }

    private static async Task<string?> ReadLeaderValueAsync(EventStream leaderStream)
    {
        var (type, data) = (await leaderStream.NextAsync()).ShouldNotBeNull();
        return type == "leader" ? data.GetProperty("value").GetString() : null;
    }

    // Skips outdated states, including the same leader with the token that it had before it was detached.
    private static async Task WaitForLeaderAsync(EventStream leaderStream, string value, long token)
    {
        while (true)
        {
            var (type, data) = (await leaderStream.NextAsync()).ShouldNotBeNull();
            var isExpectedLeader = type == "leader"
                && data.GetProperty("token").GetInt64() == token
                && data.GetProperty("value").GetString() == value;
            if (isExpectedLeader)
                return;
        }
    }
}
