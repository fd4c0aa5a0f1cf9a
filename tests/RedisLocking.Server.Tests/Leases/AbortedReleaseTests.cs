using System.Net;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using RedisLocking.Server.Idempotency;
using RedisLocking.Server.Tests.Hosting;
using RedisLocking.Server.Tests.Idempotency;
using RedisLocking.TestSupport;

namespace RedisLocking.Server.Tests.Leases;

[Tier.Redis]
public sealed class AbortedReleaseTests(RedisServerFixture redis)
{
    private static readonly (string, string) Key = ("Idempotency-Key", "first");

    [Theory]
    [InlineData("release")]
    [InlineData("withdrawal")]
    public async Task Lease_is_released_when_the_client_disconnects_during_the_request(string operation)
    {
        await using var service = await StartAsync();
        var acquired = await service.Http.PostAsync("/v1/locks/a", new { ttl = "10m" }, Key);
        using var disconnect = new CancellationTokenSource();
        var records = (InterruptedRecords)service.Services.GetRequiredService<IIdempotencyRecords>();

        // Disconnect the client in the middle of the request, and continue only after the service has detected that.
        records.BeforeMark = async () =>
        {
            records.BeforeMark = null;
            var aborted = service.Services.GetRequiredService<IHttpContextAccessor>().HttpContext!.RequestAborted;
            await disconnect.CancelAsync();
            await aborted.WaitForCancellationAsync();
        };

        var path = operation == "release" ? acquired.Lease : "/v1/request";
        await Should.ThrowAsync<OperationCanceledException>(() => service.Http.SendAsync(HttpMethod.Delete, path, body: null, [Key], disconnect.Token));

        await Eventually.BecomesTrueAsync(async () => (await service.Http.GetAsync(acquired.Lease)).Status == HttpStatusCode.Gone, "the lease is released");
    }

    private Task<TestService> StartAsync() => TestService.StartAsync(
        "Development",
        [$"Redis:ConnectionString={redis.Server.ConnectionString}", $"Redis:KeyPrefix={Guid.NewGuid():N}", .. TestService.LongDeadlines],
        services => services
            .AddHttpContextAccessor()
            .AddSingleton<IIdempotencyRecords>(provider => new InterruptedRecords(ActivatorUtilities.CreateInstance<RedisIdempotencyRecords>(provider))));
}
