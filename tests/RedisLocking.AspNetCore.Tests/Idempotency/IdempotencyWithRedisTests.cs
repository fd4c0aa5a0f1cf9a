using System.Collections.Concurrent;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using RedisLocking.AspNetCore.Tests.Hosting;
using RedisLocking.TestSupport;

namespace RedisLocking.AspNetCore.Tests.Idempotency;

/// <summary>Tests responses that are stored in the same Redis server as the locks, where one call acquires the key and records the start.</summary>
[Tier.Redis]
public sealed class IdempotencyWithRedisTests(RedisServerFixture redis)
{
    // The name of a record ends with a hash of this many hexadecimal digits.
    private const int RecordHashLength = 32;

    private readonly string _prefix = $"t{Guid.NewGuid():N}";
    private readonly ConcurrentDictionary<int, int> _runs = new();

    [Fact]
    public async Task First_request_needs_two_Redis_calls_and_a_replay_needs_one()
    {
        // A call that is resent has the same trailing arguments, whether or not it includes the script text.
        var calls = new ConcurrentDictionary<string, bool>();
        await using var network = TcpProxy.StartObserved(redis.Server.Port, request =>
        {
            // The Redis key of a record ends with "{hash}:answer". A call is identified by the text from that hash onward.
            var hashEnd = request.IndexOf("}:answer", StringComparison.Ordinal);
            if (hashEnd >= 0)
                calls.TryAdd(request[(hashEnd - RecordHashLength)..], true);

            return Task.CompletedTask;
        });
        await using var app = await StartAsync(network.Endpoint);
        await using var other = await StartAsync(network.Endpoint);

        // Two records don't belong to a request: the one that StartAsync reads, and a marker that each instance reads in the background.
        await Eventually.BecomesTrueAsync(() => GetRecords().Count == 2, "both startup records are read");
        var startupRecords = GetRecords();

        var response = await app.Http.PostAsync("orders/1", ["a"]).ReadTextAsync();
        CountRequestCalls().ShouldBe(2);

        (await other.Http.PostAsync("orders/1", ["a"]).ReadTextAsync()).ShouldBe(response);
        CountRequestCalls().ShouldBe(3); // The replay adds one call.

        HashSet<string> GetRecords() => [.. calls.Keys.Select(call => call[..RecordHashLength])];

        int CountRequestCalls() => calls.Keys.Count(call => !startupRecords.Contains(call[..RecordHashLength]));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(60)]
    public async Task Each_key_runs_once_even_when_one_instance_uses_a_separate_idempotency_store_client(int waitSeconds)
    {
        const int keys = 30;
        var wait = TimeSpan.FromSeconds(waitSeconds);
        await using var separateProvider = new RedisLockProvider(Configure(new RedisLockOptions { ConnectionString = redis.Server.ConnectionString }));
        await using var first = await StartAsync(redis.Server.ConnectionString, wait);
        await using var second = await StartAsync(redis.Server.ConnectionString, wait);
        await using var third = await StartAsync(redis.Server.ConnectionString, wait, separateProvider.Answers);
        var instances = new[] { first, first, second, second, third };
        var random = new Random(waitSeconds);

        for (var key = 0; key < keys; key++)
        {
            random.Shuffle(instances);
            var statuses = await Task.WhenAll(instances.Select(instance => instance.Http.PostAsync($"orders/{key}", [$"{key}"]).GetStatusAsync()));

            statuses.ShouldContain(200);
            statuses.Distinct().ShouldBeSubsetOf(waitSeconds == 0 ? [200, 409] : [200]);
            (await instances[0].Http.PostAsync($"orders/{key}", [$"{key}"]).ReadTextAsync()).ShouldBe("Run 1");
            (await instances[1].Http.PostAsync($"orders/{key}", [$"{key}"], """{"other":1}""").GetStatusAsync()).ShouldBe(422);
        }

        _runs.Values.ShouldBe(Enumerable.Repeat(1, keys));
    }

    private RedisLockOptions Configure(RedisLockOptions options)
    {
        options.KeyPrefix = _prefix;
        options.OperationDeadline = TestTimeouts.ServerCall;
        return options;
    }

    private async Task<TestApp> StartAsync(string connectionString, TimeSpan wait = default, IAnswerStore? responseStore = null)
    {
        var started = await TestApp.StartBareAsync(
            app => app.MapPost("/orders/{id}", (int id) =>
            {
                var run = _runs.AddOrUpdate(id, 1, (_, runs) => runs + 1);
                return $"Run {run}";
            }).RequireLock("order:{id}").RequireIdempotency(new IdempotencyPolicy { Wait = wait }),
            services =>
            {
                services.RemoveAll<IAnswerStore>().AddRedisLocks(configure: options => Configure(options).ConnectionString = connectionString);
                if (responseStore is not null)
                    services.AddSingleton(responseStore);
            });

        // Host startup waits only briefly for the Redis connection, so wait for it here.
        await started.Services.GetRequiredService<IAnswerStore>().FindAsync("none");
        return started;
    }
}
