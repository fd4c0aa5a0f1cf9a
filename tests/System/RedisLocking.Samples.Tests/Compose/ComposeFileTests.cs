using System.Text.RegularExpressions;
using Microsoft.AspNetCore.Mvc.Testing;
using Microsoft.Extensions.DependencyInjection;
using Npgsql;
using PointsService;
using RedisLocking.TestSupport;
using UserRegistration;
using UserRegistration.Points;
using UserRegistration.Users;

namespace RedisLocking.Samples.Tests;

/// <summary>Checks docker-compose.yml against the samples, without Docker.</summary>
public sealed class ComposeFileTests(RedisServerFixture redis, PostgresServerFixture postgres)
{
    private static readonly ComposeFile File = ComposeFile.Read();

    private readonly string _keySpace = $"compose-{Guid.NewGuid():N}";

    public static TheoryData<string> ApiServers => ["api-1", "api-2"];

    [Fact]
    public void Compose_file_defines_the_expected_services() =>
        File.Services.Keys.ShouldBe(["redis", "postgres", "locks", "points", "api-1", "api-2", "nginx"]);

    [Fact]
    public void Compose_file_publishes_only_Redis_the_lock_service_and_nginx_on_loopback() =>
        File.Services.SelectMany(service => service.Value.Ports.Select(port => (service.Key, port)))
            .ShouldBe([("redis", "127.0.0.1:6379:6379"), ("locks", "127.0.0.1:8081:8080"), ("nginx", "127.0.0.1:8080:80")]);

    // On its first start, PostgreSQL runs a temporary server that listens only on a Unix socket.
    [Fact]
    public void Compose_checks_the_health_of_PostgreSQL_over_TCP() =>
        File.Services["postgres"].Healthcheck!.Test.Take(4).ShouldBe(["CMD", "pg_isready", "--host", "127.0.0.1"]);

    [Fact]
    public void Compose_services_wait_for_healthy_dependencies()
    {
        File.Services.Values.ShouldAllBe(service => service.Healthcheck != null && service.Restart == "unless-stopped");
        File.Services.Values.SelectMany(service => service.DependsOn).ShouldAllBe(needed =>
            File.Services.ContainsKey(needed.Key) && needed.Value.Condition == "service_healthy");
        File.Services["api-1"].DependsOn.Keys.ShouldBe(["redis", "postgres", "points"]);
        File.Services["nginx"].DependsOn.Keys.ShouldBe(["api-1", "api-2"]);
    }

    [Fact]
    public void Compose_volumes_are_declared_and_nginx_balances_both_API_servers()
    {
        var used = File.Services.Values
            .SelectMany(service => service.Volumes)
            .Select(volume => volume.Split(':')[0])
            .Where(volume => !volume.StartsWith('.'));
        used.ShouldBe(File.Volumes.Keys, ignoreOrder: true);

        var nginx = System.IO.File.ReadAllText(Path.Combine(AppContext.BaseDirectory, "nginx.conf"));
        Regex.Matches(nginx, @"server (\S+):8080;").Select(match => match.Groups[1].Value).ShouldBe(["api-1", "api-2"]);
    }

    [Fact]
    public void Compose_lock_service_is_unprivileged_and_published_only_on_loopback()
    {
        var service = File.Services["locks"];

        service.Environment.ShouldBe(new Dictionary<string, string>
        {
            ["Redis__ConnectionString"] = "redis:6379",
            ["Service__AllowAnonymous"] = "true",
            ["AllowedHosts"] = "localhost;127.0.0.1;[::1];locks",
        });
        service.Ports.ShouldAllBe(port => port.StartsWith("127.0.0.1:", StringComparison.Ordinal));
        service.ReadOnly.ShouldBeTrue();
        service.CapDrop.Single().ShouldBe("ALL");
        service.SecurityOpt.Single().ShouldBe("no-new-privileges:true");
        service.DependsOn.Keys.ShouldBe(["redis"]);
    }

    [Theory]
    [MemberData(nameof(ApiServers))]
    public async Task API_server_uses_every_Compose_setting(string name)
    {
        var settings = ReadSettings(name, typeof(RegisterUser));
        var users = new NpgsqlConnectionStringBuilder(settings["ConnectionStrings:Users"]);
        File.Services.ShouldContainKey(users.Host!);
        File.Services["postgres"].Environment.ShouldSatisfyAllConditions(
            database => database["POSTGRES_DB"].ShouldBe(users.Database),
            database => database["POSTGRES_USER"].ShouldBe(users.Username),
            database => database["POSTGRES_PASSWORD"].ShouldBe(users.Password));
        settings["ConnectionStrings:Redis"].ShouldBe("redis:6379");

        // Start the API with the same setting names, but with the connection strings of the test servers.
        await using var api = Start<RegisterUser>(settings.ToDictionary(setting => setting.Key, setting => setting.Key switch
        {
            "ConnectionStrings:Redis" => redis.Server.ConnectionString,
            "ConnectionStrings:Users" => postgres.Server.ConnectionString,
            "Points:BaseUrl" => setting.Value,
            _ => throw new NotSupportedException($"The API has no setting {setting.Key}."),
        }));
        api.Services.GetRequiredService<ILockProvider>().ShouldBeOfType<RedisLockProvider>();
        api.Services.GetRequiredService<IUserStore>().ShouldBeOfType<PostgresUserStore>();
        api.Services.GetRequiredService<IPoints>().ShouldBeOfType<PointsServiceClient>();
        var pointsAddress = api.Services.GetRequiredService<IHttpClientFactory>().CreateClient(nameof(IPoints)).BaseAddress!;
        pointsAddress.Host.ShouldBe("points");
        pointsAddress.Port.ShouldBe(8080);
    }

    [Fact]
    public async Task Points_service_uses_its_Compose_setting()
    {
        var settings = ReadSettings("points", typeof(PointsTotal));
        settings.ShouldBe(new Dictionary<string, string> { ["ConnectionStrings:Redis"] = "redis:6379" });

        await using var service = Start<PointsTotal>(new Dictionary<string, string> { ["ConnectionStrings:Redis"] = redis.Server.ConnectionString });
        using var http = service.CreateClient();
        using var response = await http.PutAsJsonAsync($"points/{Guid.NewGuid()}", new { points = 100 });

        // The points were stored in the configured Redis server.
        (await redis.Server.CliAsync("HLEN", $"{_keySpace}:points")).Number.ShouldBe(1);
    }

    private static Dictionary<string, string> ReadSettings(string name, Type program)
    {
        var service = File.Services[name];
        var projectFolder = service.Build.ShouldNotBeNull().Args["SAMPLE"];
        var assemblyName = program.Assembly.GetName().Name;

        // The Dockerfile publishes this folder, and starts the assembly that has the folder's name.
        Path.GetFileName(projectFolder).ShouldBe(assemblyName);
        Path.Exists(Path.Combine(RepositoryRoot.Path, "samples", projectFolder, $"{assemblyName}.csproj")).ShouldBeTrue();
        return service.Environment.ToDictionary(variable => variable.Key.Replace("__", ":", StringComparison.Ordinal), variable => variable.Value);
    }

    private WebApplicationFactory<TProgram> Start<TProgram>(Dictionary<string, string> settings)
        where TProgram : class => new WebApplicationFactory<TProgram>().WithWebHostBuilder(host =>
    {
        foreach (var (key, value) in settings)
            host.UseSetting(key, value);
        host.UseSetting("KeySpace", _keySpace);
    });
}
