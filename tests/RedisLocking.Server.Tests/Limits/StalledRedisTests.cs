using System.Net;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using RedisLocking.Server.Bodies;
using RedisLocking.Server.Problems;
using RedisLocking.Server.Tests.Hosting;
using RedisLocking.Server.Tests.Reserve;
using RedisLocking.TestSupport;

namespace RedisLocking.Server.Tests.Limits;

/// <summary>Tests that the memory budget limits the reads that accumulate while Redis is paused.</summary>
[Tier.System]
public sealed class StalledRedisTests
{
    private const int BudgetMegabytes = 8;

    [Fact]
    public async Task Timed_out_reads_hold_their_memory_until_Redis_replies()
    {
        await using var redis = await RedisServer.StartAsync();
        await using var service = await StartAsync(redis);
        await redis.CliAsync("CONFIG", "RESETSTAT");
        redis.Pause();

        var responses = await Task.WhenAll(Enumerable.Range(0, 150).Select(number => number % 2 == 0
            ? service.Http.GetAsync("/v1/kv/a")
            : service.Http.PostAsync("/v1/kv", new { then = new[] { new { op = "get", key = "a" } } })));

        responses.ShouldAllBe(response => response.Status == HttpStatusCode.ServiceUnavailable && response.Headers.ContainsKey("Retry-After"));
        redis.Resume();
        await Eventually.BecomesTrueAsync(
            async () => (await service.Http.PostAsync("/v1/sequences/last")).Status == HttpStatusCode.OK, "Redis has replied to all previous calls");

        // The field has the form "calls=8,usec=...". Each read reserves about a megabyte, so the budget limits how many were sent.
        var reads = RedisInfo.ParseFields(await redis.CliAsync("INFO", "commandstats"))["cmdstat_hmget"].Split(',')[0];
        reads.ShouldBeOneOf([.. Enumerable.Range(1, BudgetMegabytes).Select(count => $"calls={count}")]);
        await WaitUntilBudgetIsFreeAsync(service);
    }

    [Fact]
    public async Task Timed_out_reads_release_their_memory_when_the_connection_closes()
    {
        await using var redis = await RedisServer.StartAsync();
        await using var service = await StartAsync(redis);
        redis.Pause();
        await Task.WhenAll(Enumerable.Range(0, BudgetMegabytes).Select(_ => service.Http.GetAsync("/v1/kv/a")));

        await redis.KillAsync();

        await WaitUntilBudgetIsFreeAsync(service);
    }

    private static async Task<TestService> StartAsync(RedisServer redis)
    {
        var service = await TestService.StartAsync(
            "Development",
            [$"Redis:ConnectionString={redis.ConnectionString}", "Store:OperationDeadline=1s"],
            services => services.AddSingleton(_ => TestMemory.Create(BudgetMegabytes * RedisMemoryHelpers.Megabyte, TimeProvider.System)));
        await Eventually.BecomesTrueAsync(
            async () => (await service.Http.GetAsync("/v1/kv/a")).Status == HttpStatusCode.NotFound, "the store is connected");
        return service;
    }

    private static Task WaitUntilBudgetIsFreeAsync(TestService service) =>
        Eventually.BecomesTrueAsync(() => IsFreeAsync(service.Services.GetRequiredService<BodyMemory>()), "the whole budget is available");

    private static async Task<bool> IsFreeAsync(BodyMemory memory)
    {
        try
        {
            using var reservation = await memory.ReserveResponseAsync(new DefaultHttpContext(), BudgetMegabytes * RedisMemoryHelpers.Megabyte);
            return true;
        }
        catch (ProblemException)
        {
            return false;
        }
    }
}
