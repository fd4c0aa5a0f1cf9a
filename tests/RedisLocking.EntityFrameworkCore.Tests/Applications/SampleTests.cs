using System.Net;
using Microsoft.AspNetCore.Mvc.Testing;
using Microsoft.EntityFrameworkCore.Infrastructure;
using RedisLocking.TestSupport;

namespace RedisLocking.EntityFrameworkCore.Tests.Applications;

/// <summary>Tests the sample in samples/ExactlyOnce.</summary>
[Tier.Unit]
public sealed class SampleTests(Databases databases)
{
    [Theory]
    [Tier.System]
    [InlineData(Provider.Sqlite, "Sqlite")]
    [InlineData(Provider.PostgreSql, "Postgres")]
    public async Task ExactlyOnce_sample_registers_an_address_once_and_another_instance_replays_the_response(Provider provider, string setting)
    {
        var database = await databases.NewAsync(provider);
        await using var sample = new WebApplicationFactory<Program>();
        using var first = Start();
        using var second = Start();

        // Register one address with five idempotency keys. The index of each result is also its key.
        var results = await Task.WhenAll(Enumerable.Range(0, 5).Select(key => RegisterAsync(first, key)));

        var created = results.Index().Where(result => result.Item.Status != HttpStatusCode.Conflict).ShouldHaveSingleItem();
        created.Item.Status.ShouldBe(HttpStatusCode.Created);
        (await RegisterAsync(second, created.Index)).ShouldBe(created.Item);
        (await second.GetStringAsync("/users")).ShouldBe("""[{"id":1,"email":"ann@example.com"}]""");

        HttpClient Start() => sample.WithWebHostBuilder(host => host
            .UseSetting("ConnectionStrings:Redis", "")
            .UseSetting("ConnectionStrings:Postgres", "")
            .UseSetting($"ConnectionStrings:{setting}", database.ConnectionString)
            .UseSetting("Logging:LogLevel:Default", "None")
            .ConfigureServices(services => services.AddSingleton(typeof(IDbContextOptionsConfiguration<>), typeof(ManyProvidersConfiguration<>))))
            .CreateClient();
    }

    [Theory]
    [Tier.System]
    [InlineData(Provider.Sqlite, "Sqlite")]
    [InlineData(Provider.PostgreSql, "Postgres")]
    public async Task ExactlyOnce_sample_logs_no_warning_for_a_request_and_its_retry(Provider provider, string setting)
    {
        var database = await databases.NewAsync(provider);
        string[] settings = ["--ConnectionStrings:Redis=", "--ConnectionStrings:Postgres=", $"--ConnectionStrings:{setting}={database.ConnectionString}"];
        var command = new Command("dotnet", [typeof(Program).Assembly.Location, "--urls=http://127.0.0.1:0", .. settings]);
        var (process, address) = await ServerProcess.StartWebAppAsync(command);
        await using var sample = process;
        using var http = new HttpClient { BaseAddress = address };

        (await RegisterAsync(http, key: 1)).Status.ShouldBe(HttpStatusCode.Created);
        (await RegisterAsync(http, key: 1)).Status.ShouldBe(HttpStatusCode.Created);

        (await sample.StopAndFindLibraryWarningsAsync()).ShouldBeEmpty();
    }

    private static async Task<(HttpStatusCode Status, string Body)> RegisterAsync(HttpClient http, int key)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, "/users")
        {
            Content = JsonContent.Create(new { email = " Ann@example.com" }),
            Headers = { { "Idempotency-Key", $"key-{key}" } },
        };
        using var response = await http.SendAsync(request);
        return (response.StatusCode, await response.Content.ReadAsStringAsync());
    }

    // This type is generic because the sample's context is internal, so the test can't refer to it.
    private sealed class ManyProvidersConfiguration<TContext> : IDbContextOptionsConfiguration<TContext>
        where TContext : DbContext
    {
        public void Configure(IServiceProvider serviceProvider, DbContextOptionsBuilder optionsBuilder) => optionsBuilder.IgnoreManyProviders();
    }
}
