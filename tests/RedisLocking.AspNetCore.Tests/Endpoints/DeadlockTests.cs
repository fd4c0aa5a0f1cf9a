using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using RedisLocking.AspNetCore.Tests.Hosting;
using RedisLocking.TestSupport;

namespace RedisLocking.AspNetCore.Tests.Endpoints;

[Tier.Unit]
public sealed class DeadlockTests
{
    [Fact]
    public async Task One_of_two_deadlocked_requests_succeeds()
    {
        TaskCompletionSource[] entered = [new(), new()];
        await using var app = await TestApp.StartAsync(
            app => app.MapPost("/transfers/{from}", [Locked("account:{from}")] async (int from, ILockProvider locks) =>
            {
                var to = 1 - from;
                entered[from].SetResult();
                await entered[to].Task;
                await using var targetLease = await locks.Mutex($"account:{to}").TryAcquireAsync(Timeout.InfiniteTimeSpan);
                return targetLease is null ? Results.Conflict() : Results.Ok();
            }),
            services: services => services.AddSingleton<ILockProvider>(_ => new InMemoryLockProvider(new() { Deadlocks = { QuickVictim = true } })));

        var responses = await Task.WhenAll(app.Http.PostAsync("transfers/0", content: null), app.Http.PostAsync("transfers/1", content: null))
            .WithTestTimeout();

        responses.Select(response => response.StatusCode).ShouldBe([HttpStatusCode.OK, HttpStatusCode.Conflict], ignoreOrder: true);
    }
}
