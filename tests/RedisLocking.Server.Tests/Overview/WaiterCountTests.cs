using System.Net;
using System.Text;
using RedisLocking.Server.Tests.Hosting;
using RedisLocking.TestSupport;

namespace RedisLocking.Server.Tests.Overview;

[Tier.Redis]
public sealed class WaiterCountTests(RedisServerFixture redis)
{
    [Theory]
    [InlineData("elections", """ "value": "a" """, """ "value": "b" """, 1, 4)]
    [InlineData("locks", """ "permits": 1 """, """ "permits": 1 """, 1, 4)]
    [InlineData("locks", """ "permits": 2 """, """ "permits": 2 """, 2, 5)]
    [InlineData("locks", """ "mode": "read" """, """ "mode": "write" """, 1, 4)]
    [InlineData("locks", """ "mode": "write" """, """ "mode": "read" """, 1, 70)]
    public async Task Every_request_that_waits_at_the_instance_is_counted(string route, string holderJson, string waiterJson, int holders, int waiters)
    {
        await using var service = await TestService.StartAsync(redis.Server, "Service:MaxWait=00:10:00");
        for (var index = 0; index < holders; index++)
            (await PostAsync($"{holderJson}, \"ttl\": \"10m\"")).Status.ShouldBe(HttpStatusCode.Created);

        var waiting = new List<Task<ServiceResponse>>();
        while (waiting.Count < waiters)
        {
            waiting.Add(PostAsync($"{waiterJson}, \"wait\": \"10m\""));
            await Eventually.BecomesTrueAsync(async () => await GetWaitersAsync() == waiting.Count, $"{waiting.Count} waiters are reported");
        }

        // Stopping the service completes the waiting requests.
        await service.StopAsync();
        await Task.WhenAll(waiting);

        Task<ServiceResponse> PostAsync(string json) =>
            service.Http.PostAsync($"/v1/{route}/a", new StringContent($"{{{json}}}", Encoding.UTF8, "application/json"));

        async Task<int> GetWaitersAsync() => (await service.Http.GetAsync("/v1/locks/a")).Json.GetProperty("waiters").GetInt32();
    }
}
