using System.Net;
using RedisLocking.TestSupport;

[assembly: AssemblyFixture(typeof(RedisServerFixture))]

namespace RedisLocking.AspNetCore.Tests.Servers;

/// <summary>Tests two application instances on Kestrel that share one Redis server.</summary>
[Tier.System]
public sealed class TwoInstancesTests(RedisServerFixture redis) : IAsyncLifetime
{
    private const int RequestCount = 500;

    private readonly string _id = Guid.NewGuid().ToString("N");
    private ApiProcess[] _instances = [];

    public async ValueTask InitializeAsync() =>
        _instances = await Task.WhenAll(ApiProcess.StartAsync(redis.Server), ApiProcess.StartAsync(redis.Server));

    public async ValueTask DisposeAsync()
    {
        foreach (var instance in _instances)
            await instance.DisposeAsync();
    }

    [Fact]
    public async Task One_of_500_concurrent_requests_succeeds_and_the_others_receive_409()
    {
        var requests = Enumerable.Range(0, RequestCount).Select(number => GetClient(number).PostAsync($"gated/{_id}", content: null)).ToArray();

        // The request that holds the lock waits for the gate, which opens only after all other requests have been rejected.
        await Eventually.BecomesTrueAsync(
            () => requests.Count(request => request.IsCompleted) == RequestCount - 1, "all but one completed", TimeSpan.FromMinutes(2));
        foreach (var instance in _instances)
            await instance.Http.PostAsync("open-gate", content: null);

        var responses = await Task.WhenAll(requests);
        responses.Count(response => response.StatusCode == HttpStatusCode.OK).ShouldBe(1);
        var conflicts = responses.Where(response => response.StatusCode == HttpStatusCode.Conflict).ToArray();
        conflicts.Length.ShouldBe(RequestCount - 1);
        conflicts.ShouldAllBe(response => response.Headers.RetryAfter!.Delta == TimeSpan.FromSeconds(1));
    }

    [Fact]
    public async Task All_500_concurrent_requests_succeed_one_at_a_time_if_they_wait()
    {
        var responses = await Task.WhenAll(Enumerable.Range(0, RequestCount).Select(number => GetClient(number).PostAsync($"in-turn/{_id}", content: null)));

        responses.ShouldAllBe(response => response.StatusCode == HttpStatusCode.OK);
    }

    [Fact]
    public async Task Sequential_requests_to_alternating_instances_never_conflict()
    {
        for (var number = 0; number < 1_000; number++)
        {
            using var response = await GetClient(number).PostAsJsonAsync("names", new { name = _id });
            response.StatusCode.ShouldBe(HttpStatusCode.OK, $"request {number}");
        }
    }

    private HttpClient GetClient(int number) => _instances[number % _instances.Length].Http;
}
