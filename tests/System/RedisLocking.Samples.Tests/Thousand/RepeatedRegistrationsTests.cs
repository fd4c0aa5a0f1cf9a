using System.Globalization;
using System.Net;
using System.Net.Sockets;
using PointsService;
using RedisLocking.TestSupport;
using UserRegistration;

namespace RedisLocking.Samples.Tests;

/// <summary>Tests that each client registers once and receives its own response, even if responses are lost and instances are killed.</summary>
public sealed class RepeatedRegistrationsTests(RedisServerFixture redis, PostgresServerFixture postgres) : IAsyncLifetime
{
    private const int Concurrency = 16;

    // docs/contributing/ci.md describes how to run the full-size test.
    private static readonly int Registrations = int.Parse(Environment.GetEnvironmentVariable("REGISTRATIONS") ?? "100", CultureInfo.InvariantCulture);

    private readonly string _keySpace = $"repeated-{Guid.NewGuid():N}";
    private UsersDatabase _database = null!;

    public async ValueTask InitializeAsync() => _database = await UsersDatabase.CreateAsync(postgres.Server);

    public ValueTask DisposeAsync() => _database.DisposeAsync();

    [Fact]
    public async Task Every_client_receives_its_own_ID_despite_dropped_connections_and_killed_instances()
    {
        await using var points = await ApiProcess.StartAsync<PointsTotal>(new Dictionary<string, string>());
        await using var site = new UnreliableSite(CreateSettings(points.Http.BaseAddress!));
        await site.StartAsync();
        using var clients = new RetryingClients(site);
        using var stop = new CancellationTokenSource();
        var dropping = site.DropConnectionsAsync(stop.Token);
        var killing = site.KillPeriodicallyAsync(TimeSpan.FromSeconds(5), stop.Token);
        var receivedIds = new Dictionary<string, Guid?>();

        // Continue until at least one instance has been killed, even on a fast machine.
        while (receivedIds.Count < Registrations || site.KillCount == 0)
        {
            string[] names = [.. Enumerable.Range(receivedIds.Count + 1, Concurrency).Select(number => $"User {number}")];
            var ids = await Task.WhenAll(names.Select(clients.RegisterAsync));
            foreach (var (name, id) in names.Zip(ids))
                receivedIds.Add(name, id);
        }

        await stop.CancelAsync();
        await Task.WhenAll(dropping, killing);
        clients.UnexpectedResults.ShouldBeEmpty();
        clients.Retries.ShouldBeGreaterThan(0);
        var users = await _database.ReadUsersAsync();
        users.Select(row => (row.UserName, (Guid?)row.Id)).ShouldBe(receivedIds.Select(entry => (entry.Key, entry.Value)), ignoreOrder: true);
        await Eventually.BecomesTrueAsync(async () => await _database.CountUnsentPointsAsync() == 0, "all points are sent", TimeSpan.FromMinutes(2));
        (await points.Http.GetFromJsonAsync<PointsTotal>("points")).ShouldBe(new PointsTotal(receivedIds.Count * 100));
    }

    [Fact]
    public async Task Response_committed_by_a_killed_instance_is_replayed_by_another()
    {
        // This listener accepts a connection and never responds, so the instance blocks between its commit and its response.
        using var silentPoints = new TcpListener(IPAddress.Loopback, 0);
        silentPoints.Start();
        var settings = CreateSettings(new Uri($"http://{silentPoints.LocalEndpoint}"));

        // An instance's first request can be slow, and it must not lose its leases.
        settings["RedisLocking:Ttl"] = "00:00:08";
        settings["RedisLocking:OperationDeadline"] = $"{TestTimeouts.ServerCall:c}";
        await using var first = await ApiProcess.StartAsync<RegisterUser>(settings);
        await using var second = await ApiProcess.StartAsync<RegisterUser>(settings);
        var interruptedRequest = SendAsync(first);
        await Eventually.BecomesTrueAsync(async () => (await _database.ReadUsersAsync()).Count == 1, "the user is stored");

        await first.KillAsync();
        await Should.ThrowAsync<HttpRequestException>(() => interruptedRequest.WithTestTimeout());

        HttpResponseMessage response = null!;
        await Eventually.BecomesTrueAsync(
            async () =>
            {
                response = await SendAsync(second);
                return response.StatusCode != HttpStatusCode.Conflict;
            },
            "the lock of the killed instance has expired");
        response.StatusCode.ShouldBe(HttpStatusCode.Created);
        response.Headers.GetValues("Idempotent-Replayed").ShouldBe(["true"]);
        var registration = await response.Content.ReadFromJsonAsync<RegistrationResponse>();
        var users = await _database.ReadUsersAsync();
        registration!.Id.ShouldBe(users.ShouldHaveSingleItem().Id);

        static Task<HttpResponseMessage> SendAsync(ApiProcess server) => server.Http.SendAsync(new HttpRequestMessage(HttpMethod.Post, "users")
        {
            Headers = { { "Idempotency-Key", "a" } },
            Content = JsonContent.Create(new { userName = "Ada" }),
        });
    }

    private Dictionary<string, string> CreateSettings(Uri points) => new()
    {
        ["ConnectionStrings:Redis"] = redis.Server.ConnectionString,
        ["ConnectionStrings:Users"] = _database.GetConnectionString("any"),
        ["Points:BaseUrl"] = $"{points}",
        ["KeySpace"] = _keySpace,
        ["RedisLocking:Ttl"] = "00:00:02",
    };
}
