using System.Net;
using System.Text;
using RedisLocking.Server.Events;
using RedisLocking.Server.Tests.Hosting;
using RedisLocking.TestSupport;
using StackExchange.Redis;

namespace RedisLocking.Server.Tests.Events;

/// <summary>Tests the stream of lock events.</summary>
[Tier.Redis]
public sealed class EventTests(RedisServerFixture redis)
{
    public static TheoryData<string> Stores => ["memory", "redis"];

    [Theory]
    [MemberData(nameof(Stores))]
    public async Task Event_stream_reports_each_step_in_the_lifecycle_of_a_lock(string store)
    {
        // The clock controls when the service polls the store. A poll during one of the steps could report that step as a release.
        var time = new ManualTime();
        await using var service = await TestService.StartAsync(store, redis, time);
        await using var events = await service.Http.ListenAsync("?prefix=order:");

        // The stream's prefix excludes this lock.
        await service.Http.PostAsync("/v1/locks/invoice:1");

        var first = await service.Http.PostAsync("/v1/locks/order:1", new { owner = "job-7" });

        // This request is rejected, because the lock is held.
        await service.Http.PostAsync("/v1/locks/order:1");
        var second = service.Http.PostAsync("/v1/locks/order:1", new { wait = "50s" });
        await Eventually.BecomesTrueAsync(async () => (await service.Http.GetAsync("/v1/locks/order:1"))["waiters"] == "1", "the second request waits");

        // A handoff is reported only if the caller's wait took some time.
        time.Advance(TimeSpan.FromMilliseconds(10));
        await service.Http.DeleteAsync(first.Lease);
        await second;

        // Force-release the lock, and then acquire another one that expires.
        await service.Http.DeleteAsync("/v1/locks/order:1");
        await service.Http.PostAsync("/v1/locks/order:2", new { ttl = "200ms" });

        var reported = events.NextAsync(7);
        await Eventually.BecomesTrueAsync(
            () =>
            {
                time.Advance(TimeSpan.FromMilliseconds(50));
                return reported.IsCompleted;
            },
            "a poll has detected the expiration");
        (await reported).ShouldBe(
            ["granted order:1", "refused order:1", "released order:1", "handed-off order:1", "forced order:1", "granted order:2", "expired order:2"]);
        var history = await service.Http.GetAsync("/v1/history/order:1");
        history.Json.GetProperty("events").EnumerateArray().Select(lockEvent => lockEvent.GetProperty("type").GetString())
            .ShouldBe(["forced", "handed-off", "released", "granted"]);
        history.Json.GetProperty("events")[3].GetProperty("owner").GetString().ShouldBe("job-7");
        history.Json.GetProperty("events")[3].GetProperty("token").GetInt64().ShouldBe(first.Token);
        history.Text.ShouldNotContain(first["lease"]);
    }

    [Fact]
    [Tier.System]
    public async Task Event_stream_reports_locks_acquired_directly_through_the_library()
    {
        var prefix = Guid.NewGuid().ToString("N");
        await using var locks = new RedisLockProvider(
            new RedisLockOptions { ConnectionString = redis.Server.ConnectionString, KeyPrefix = prefix, OperationDeadline = TestTimeouts.ServerCall });
        await using var heldBeforeStartup = await locks.Mutex("before").AcquireAsync(TimeSpan.Zero);
        await using var service = await TestService.StartAsync(redis.Server, $"Redis:KeyPrefix={prefix}");
        await using var events = await service.Http.ListenAsync();

        // The service reports no acquisition for locks that are held at its first poll. The time of that poll is unknown, so retry until one
        // is reported.
        var nextEvent = events.NextAsync(1);
        var reportedName = await AcquireUntilReportedAsync().WithTestTimeout();

        (await nextEvent).ShouldBe([$"ended {reportedName}"]);

        // Acquires and releases new locks until the stream reports an acquisition, and returns the name of that lock.
        async Task<string> AcquireUntilReportedAsync()
        {
            for (var attempt = 0; ; attempt++)
            {
                var name = $"probe {attempt}";
                await using var lease = await locks.Mutex(name).AcquireAsync(TimeSpan.Zero);
                var attemptTimeout = Task.Delay(TimeSpan.FromSeconds(5));
                while (true)
                {
                    var completed = await Task.WhenAny(nextEvent, attemptTimeout);
                    if (completed != nextEvent)
                        break;

                    var received = await nextEvent;
                    nextEvent = events.NextAsync(1);
                    if (received[0] == $"granted {name}")
                        return name;
                }
            }
        }
    }

    [Fact]
    public async Task Events_are_shared_between_service_instances()
    {
        var prefix = $"{Guid.NewGuid():N}";
        await using var firstInstance = await TestService.StartAsync(redis.Server, $"Redis:KeyPrefix={prefix}");
        await using var secondInstance = await TestService.StartAsync(redis.Server, $"Redis:KeyPrefix={prefix}");
        await using var events = await secondInstance.Http.ListenAsync();
        await WaitForSubscribersAsync(redis.Server, $"{prefix}:service:events", count: 2);

        var acquired = await firstInstance.Http.PostAsync("/v1/locks/order:1");
        await firstInstance.Http.DeleteAsync(acquired.Lease);

        (await events.NextAsync(2)).ShouldBe(["granted order:1", "released order:1"]);
    }

    [Fact]
    [Tier.System]
    public async Task Events_from_another_logical_database_are_ignored()
    {
        var prefix = $"{Guid.NewGuid():N}";
        await using var staging = await StartAsync(database: 1);
        await using var production = await StartAsync(database: 2);
        await using var productionListener = await StartAsync(database: 2);
        await using var events = await productionListener.Http.ListenAsync();
        await WaitForSubscribersAsync(redis.Server, $"{prefix}:service:events", count: 3);

        var stagingLock = await staging.Http.PostAsync("/v1/locks/order:1");
        await staging.Http.DeleteAsync(stagingLock.Lease);
        await Task.Delay(TimeSpan.FromMilliseconds(500)); // Exceeds the time for which events are batched into one message.
        var productionLock = await production.Http.PostAsync("/v1/locks/order:2");
        await production.Http.DeleteAsync(productionLock.Lease);

        (await events.NextAsync(2)).ShouldBe(["granted order:2", "released order:2"]);

        Task<TestService> StartAsync(int database) =>
            TestService.StartAsync(
                redis.Server, $"Redis:ConnectionString={redis.Server.ConnectionString},defaultDatabase={database}", $"Redis:KeyPrefix={prefix}");
    }

    [Fact]
    [Tier.System]
    public async Task Instance_that_started_without_Redis_subscribes_to_events_later()
    {
        await using var server = await RedisServer.StartAsync();
        await server.KillAsync();
        await using var service = await TestService.StartAsync(server, "Redis:KeyPrefix=locks", TestService.ShortDeadline);
        (await service.Http.PostAsync("/v1/locks/order:1")).Status.ShouldBe(HttpStatusCode.ServiceUnavailable);

        await server.RestartAsync();

        await WaitForSubscribersAsync(server, "locks:service:events", count: 1);
    }

    // The order matters because an acquisition that is applied after its release is dropped.
    [Fact]
    public async Task Messages_from_one_instance_are_applied_in_order()
    {
        var prefix = $"{Guid.NewGuid():N}";
        var channel = $"{prefix}:service:events";
        await using var service = await TestService.StartAsync(redis.Server, $"Redis:KeyPrefix={prefix}");
        await using var events = await service.Http.ListenAsync();
        await WaitForSubscribersAsync(redis.Server, channel, count: 1);
        await using var client = await ConnectionMultiplexer.ConnectAsync(redis.Server.ConnectionString);
        var names = Enumerable.Range(0, 400).Select(number => $"order:{number}").ToArray();
        var senderId = ReplicaId.Create(database: 0);
        var subscriber = client.GetSubscriber();

        await Task.WhenAll(names.Select(name => subscriber.PublishAsync(RedisChannel.Literal(channel), CreateConflictMessage(senderId, name))));

        (await events.NextAsync(names.Length)).ShouldBe(names.Select(name => $"refused {name}"));
    }

    [Fact]
    public async Task Contention_endpoint_lists_only_contended_locks()
    {
        await using var service = await TestService.StartAsync();
        var first = await service.Http.PostAsync("/v1/locks/order:1");

        // This request is rejected, and the next one waits.
        await service.Http.PostAsync("/v1/locks/order:1");
        var second = service.Http.PostAsync("/v1/locks/order:1", new { wait = "50s" });
        await Eventually.BecomesTrueAsync(async () => (await service.Http.GetAsync("/v1/locks/order:1"))["waiters"] == "1", "the second request waits");
        await service.Http.DeleteAsync(first.Lease);
        await second;
        await service.Http.PostAsync("/v1/locks/quiet");

        var contendedLocks = (await service.Http.GetAsync("/v1/contention")).Json.GetProperty("locks");

        var contended = contendedLocks.EnumerateArray().ShouldHaveSingleItem();
        contended.GetProperty("name").GetString().ShouldBe("order:1");
        contended.GetProperty("grants").GetInt32().ShouldBe(2);
        contended.GetProperty("refusals").GetInt32().ShouldBe(1);
        contended.GetProperty("p99").GetDouble().ShouldBeGreaterThan(0);
    }

    [Fact]
    public async Task Event_stream_closes_when_the_service_stops()
    {
        await using var service = await TestService.StartAsync();
        await using var events = await service.Http.ListenAsync();

        await service.StopAsync().WithTestTimeout();

        (await events.NextAsync()).ShouldBeNull();
    }

    // PUBSUB NUMSUB replies with the channel and its number of subscribers.
    private static Task WaitForSubscribersAsync(RedisServer server, string channel, int count) => Eventually.BecomesTrueAsync(
        async () => (await server.CliAsync("PUBSUB", "NUMSUB", channel)).Items[1].Number == count, $"{count} service instances are subscribed");

    private static byte[] CreateConflictMessage(byte[] senderId, string lockName)
    {
        var json = $$"""[{"type":"refused","name":"{{lockName}}","at":"{{TimeProvider.System.GetUtcNow():O}}"}]""";
        return [.. senderId, .. Encoding.UTF8.GetBytes(json)];
    }
}
