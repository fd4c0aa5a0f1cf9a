using System.Collections.Concurrent;
using System.Net;
using Microsoft.Extensions.DependencyInjection;
using RedisLocking.TestSupport;
using UserRegistration;
using UserRegistration.Points;

namespace RedisLocking.Samples.Tests.Registrations;

public sealed class RegistrationOutageTests
{
    [Fact]
    public async Task Registration_returns_503_until_a_killed_Redis_restarts()
    {
        await using var redis = await RedisServer.StartAsync();
        await using var api = RegistrationApi.OnRedis(redis.ConnectionString, keySpace: "");
        await WaitUntilConnectedAsync(api);
        (await api.Http.GetAsync("health")).StatusCode.ShouldBe(HttpStatusCode.OK);

        await redis.KillAsync();
        await ShouldBeUnavailableAsync(api);
        (await api.Http.GetAsync("health")).StatusCode.ShouldBe(HttpStatusCode.ServiceUnavailable);

        await redis.RestartAsync();
        await WaitUntilConnectedAsync(api);
    }

    [Fact]
    public async Task Registration_returns_503_while_Redis_hangs()
    {
        await using var redis = await RedisServer.StartAsync();
        await using var api = RegistrationApi.OnRedis(redis.ConnectionString, keySpace: "");
        await WaitUntilConnectedAsync(api);

        redis.Pause();
        await ShouldBeUnavailableAsync(api);
        redis.Resume();
    }

    [Fact]
    public async Task API_starts_without_Redis()
    {
        await using var redis = await RedisServer.StartAsync();
        await redis.KillAsync();
        await using var api = RegistrationApi.OnRedis(redis.ConnectionString, keySpace: "");

        await ShouldBeUnavailableAsync(api);
    }

    [Fact]
    public async Task Points_service_failure_delays_the_points_but_not_the_registration()
    {
        var points = new FailingHandler { Fails = true };
        await using var api = new RegistrationApi(
            new Dictionary<string, string> { ["Points:BaseUrl"] = "http://points.test/" },
            services => services.AddHttpClient<IPoints, PointsServiceClient>().ConfigurePrimaryHttpMessageHandler(() => points));

        using var response = await api.RegisterAsync("Ada");
        response.StatusCode.ShouldBe(HttpStatusCode.Created);
        var user = (await api.FindUsersAsync("Ada")).ShouldHaveSingleItem();
        points.Granted.ShouldBeEmpty();

        points.Fails = false;
        await Eventually.BecomesTrueAsync(() => points.Granted.Contains($"/points/{user.Id}"), "the points were sent later");
    }

    // On a busy machine, connecting and loading the scripts can outlast the deadline of the first request.
    private static Task WaitUntilConnectedAsync(RegistrationApi api) => Eventually.BecomesTrueAsync(
        async () => (await api.RegisterAsync($"user-{Guid.NewGuid()}")).StatusCode == HttpStatusCode.Created,
        "the API registers a user",
        TimeSpan.FromMinutes(2));

    private static async Task ShouldBeUnavailableAsync(RegistrationApi api, string name = "ada")
    {
        using var response = await api.RegisterAsync(name);
        response.StatusCode.ShouldBe(HttpStatusCode.ServiceUnavailable);
        response.Headers.RetryAfter!.Delta.ShouldBe(TimeSpan.FromSeconds(1));
        (await response.ValidateProblemAndReadTypeAsync()).ShouldBe(Problems.UnavailableType);
    }

    private sealed class FailingHandler : HttpMessageHandler
    {
        private volatile bool _fails;

        public bool Fails
        {
            get => _fails;
            set => _fails = value;
        }

        public ConcurrentBag<string> Granted { get; } = [];

        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            if (Fails)
                return Task.FromResult(new HttpResponseMessage(HttpStatusCode.BadGateway));

            Granted.Add(request.RequestUri!.AbsolutePath);
            return Task.FromResult(new HttpResponseMessage(HttpStatusCode.OK));
        }
    }
}
