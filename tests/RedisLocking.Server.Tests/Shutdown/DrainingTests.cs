using System.Net;
using Microsoft.Extensions.DependencyInjection;
using RedisLocking.Server.Tests.Hosting;
using RedisLocking.TestSupport;

namespace RedisLocking.Server.Tests.Shutdown;

/// <summary>Tests graceful shutdown.</summary>
[Tier.Redis]
public sealed class DrainingTests(RedisServerFixture redis)
{
    [Fact]
    public async Task Draining_service_reports_not_ready_and_keeps_serving_requests()
    {
        var time = new ManualTime();
        await using var service = await TestService.StartAsync(
            "Development", ["Service:DrainDelay=00:05:00"], services => services.AddSingleton<TimeProvider>(time));
        (await service.Http.GetAsync("/readyz")).Status.ShouldBe(HttpStatusCode.OK);

        var stopping = service.StopAsync();

        await Eventually.BecomesTrueAsync(async () => (await service.Http.GetAsync("/readyz")).Status == HttpStatusCode.ServiceUnavailable, "it is not ready");
        (await service.Http.GetAsync("/healthz")).Status.ShouldBe(HttpStatusCode.OK);
        (await service.Http.PostAsync("/v1/locks/a")).Status.ShouldBe(HttpStatusCode.Created);
        await Eventually.BecomesTrueAsync(() => AdvanceAndCheck(time, stopping), "the drain delay has elapsed");
        await stopping.WithTestTimeout();
    }

    [Theory]
    [InlineData("Http1")]
    [InlineData("Http2")]
    public async Task Draining_service_makes_clients_open_a_new_connection(string protocol)
    {
        var time = new ManualTime();
        await using var service = await TestService.StartAsync(
            "Development",
            ["Service:DrainDelay=00:05:00", $"Kestrel:EndpointDefaults:Protocols={protocol}"],
            services => services.AddSingleton<TimeProvider>(time));
        await using var network = TcpProxy.Start(service.Address.Port);
        using var http = new HttpClient
        {
            BaseAddress = new Uri($"http://{network.Endpoint}"),
            DefaultRequestVersion = protocol is "Http2" ? HttpVersion.Version20 : HttpVersion.Version11,
            DefaultVersionPolicy = HttpVersionPolicy.RequestVersionExact,
        };

        // Before the shutdown, consecutive requests share one connection.
        await http.GetStringAsync("/healthz");
        await http.GetStringAsync("/healthz");
        network.Accepted.ShouldBe(1);

        var stopping = service.StopAsync();

        await Eventually.BecomesTrueAsync(
            async () =>
            {
                await http.GetStringAsync("/healthz");
                return network.Accepted > 1;
            },
            "the client has opened a new connection");
        stopping.IsCompleted.ShouldBeFalse();
        await Eventually.BecomesTrueAsync(() => AdvanceAndCheck(time, stopping), "the drain delay has elapsed");
    }

    [Fact]
    public async Task Event_stream_response_closes_its_connection()
    {
        await using var service = await TestService.StartAsync();
        using var http = new HttpClient { BaseAddress = service.Address };

        using var stream = await http.GetAsync("/v1/events", HttpCompletionOption.ResponseHeadersRead);

        stream.Headers.ConnectionClose.ShouldBe(true);
    }

    [Fact]
    public async Task Waiting_request_gets_503_on_shutdown_and_leaves_the_queue()
    {
        var prefix = $"Redis:KeyPrefix={Guid.NewGuid():N}";
        await using var firstInstance = await TestService.StartAsync(redis.Server, prefix);
        await using var secondInstance = await TestService.StartAsync(redis.Server, prefix);
        var held = await secondInstance.Http.PostAsync("/v1/locks/a");
        var waiting = firstInstance.Http.PostAsync("/v1/locks/a", new { wait = "55s" });
        await Eventually.BecomesTrueAsync(async () => (await secondInstance.Http.GetAsync("/v1/locks/a"))["waiters"] == "1", "the request waits");

        await firstInstance.StopAsync().WithTestTimeout();

        (await waiting).Status.ShouldBe(HttpStatusCode.ServiceUnavailable);
        (await waiting).Headers["Retry-After"].ShouldBe("1");

        // The response doesn't wait for the call that leaves the queue. Without that call, the queue entry would remain for 30 seconds.
        await Eventually.BecomesTrueAsync(
            async () => (await secondInstance.Http.GetAsync("/v1/locks/a"))["waiters"] == "0", "the request has left the queue", TimeSpan.FromSeconds(10));
        (await secondInstance.Http.PutAsync(held.Lease)).Status.ShouldBe(HttpStatusCode.OK);
    }

    [Fact]
    public async Task Lease_from_a_stopped_instance_can_be_renewed_and_released_on_another()
    {
        var prefix = $"Redis:KeyPrefix={Guid.NewGuid():N}";
        await using var firstInstance = await TestService.StartAsync(redis.Server, prefix);
        await using var secondInstance = await TestService.StartAsync(redis.Server, prefix);
        var acquired = await firstInstance.Http.PostAsync("/v1/locks/a");

        await firstInstance.StopAsync().WithTestTimeout();

        (await secondInstance.Http.PostAsync("/v1/locks/a")).Status.ShouldBe(HttpStatusCode.Conflict);
        (await secondInstance.Http.PutAsync(acquired.Lease)).Status.ShouldBe(HttpStatusCode.OK);
        (await secondInstance.Http.DeleteAsync(acquired.Lease)).Status.ShouldBe(HttpStatusCode.NoContent);
        (await secondInstance.Http.PostAsync("/v1/locks/a")).Token.ShouldBeGreaterThan(acquired.Token);
    }

    private static bool AdvanceAndCheck(ManualTime time, Task stopping)
    {
        time.Advance(TimeSpan.FromMinutes(5));
        return stopping.IsCompleted;
    }
}
