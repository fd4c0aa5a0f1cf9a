using System.Net;
using Microsoft.AspNetCore.Mvc.Testing;
using Microsoft.Extensions.DependencyInjection;
using PointsService;
using RedisLocking.Samples.Tests.Registrations;
using RedisLocking.TestSupport;
using UserRegistration.Points;

namespace RedisLocking.Samples.Tests;

public sealed class PointsServiceTests(RedisServerFixture redis)
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Points_that_are_sent_twice_are_credited_once(bool onRedis)
    {
        await using var service = Start(onRedis);
        using var http = service.CreateClient();
        var ada = Guid.NewGuid();
        var grace = Guid.NewGuid();

        await http.PutAsJsonAsync($"points/{ada}", new { points = 100 });
        await http.PutAsJsonAsync($"points/{ada}", new { points = 100 });
        await http.PutAsJsonAsync($"points/{grace}", new { points = 100 });

        (await http.GetFromJsonAsync<PointsBalance>($"points/{ada}")).ShouldBe(new PointsBalance(ada, 100));
        (await http.GetFromJsonAsync<PointsTotal>("points")).ShouldBe(new PointsTotal(200));
    }

    [Fact]
    public async Task Negative_points_return_400()
    {
        await using var service = Start(onRedis: false);
        using var http = service.CreateClient();

        using var response = await http.PutAsJsonAsync($"points/{Guid.NewGuid()}", new { points = -1 });

        response.StatusCode.ShouldBe(HttpStatusCode.BadRequest);
        await response.ValidateProblemAndReadTypeAsync();
    }

    [Fact]
    public async Task A_registration_grants_the_welcome_points_through_the_points_service()
    {
        await using var service = Start(onRedis: false);
        await using var api = new RegistrationApi(
            new Dictionary<string, string> { ["Points:BaseUrl"] = "http://points.test/" },
            services => services.AddHttpClient<IPoints, PointsServiceClient>().ConfigurePrimaryHttpMessageHandler(() => service.Server.CreateHandler()));

        (await api.RegisterAsync("Ada")).StatusCode.ShouldBe(HttpStatusCode.Created);

        var user = (await api.FindUsersAsync("Ada")).ShouldHaveSingleItem();
        (await api.GetPointsAsync(user.Id)).ShouldBe(100);
        using var http = service.CreateClient();
        (await http.GetFromJsonAsync<PointsTotal>("points")).ShouldBe(new PointsTotal(100));
    }

    private WebApplicationFactory<PointsTotal> Start(bool onRedis) => new WebApplicationFactory<PointsTotal>().WithWebHostBuilder(host =>
    {
        host.UseSetting("KeySpace", $"points-{Guid.NewGuid():N}");
        host.UseSetting("ConnectionStrings:Redis", onRedis ? redis.Server.ConnectionString : "");
    });
}
