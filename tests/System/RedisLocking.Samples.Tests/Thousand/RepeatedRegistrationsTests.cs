using System.Globalization;
using System.Net;
using System.Net.Http.Json;
using System.Net.Sockets;
using PointsService;
using RedisLocking.TestSupport;
using UserRegistration;

namespace RedisLocking.Samples.Tests;

/// <summary>Tests that each client registers once and receives its own response, even if responses are lost and instances are killed.</summary>
public sealed class RepeatedRegistrationsTests(RedisServerFixture redis, PostgresServerFixture postgres) : IAsyncLifetime
{
    private const int AtOnce = 16;

    // docs/contributing/development.md describes how to run the full-size test.
    private static readonly int Registrations = int.Parse(Environment.GetEnvironmentVariable("REGISTRATIONS") ?? "100", CultureInfo.InvariantCulture);

    private readonly string _keySpace = $"repeated-{Guid.NewGuid():N}";
    private UsersDatabase _database = null!;

    public async ValueTask InitializeAsync() => _database = await UsersDatabase.CreateAsync(postgres.Server);

    public ValueTask DisposeAsync() => _database.DisposeAsync();

    [Fact]
    public async Task Every_client_reads_its_own_id_although_connections_are_cut_and_servers_are_killed()
    {
        await using var points = await ApiProcess.StartAsync<PointsTotal>(new Dictionary<string, string>());
        await using var site = new CutSite(Settings(points.Http.BaseAddress!));
        await site.StartAsync();
        using var clients = new RepeatingClients(site);
        using var over = new CancellationTokenSource();
        var cutting = site.CutAsync(over.Token);
        var killing = site.KillAsync(TimeSpan.FromSeconds(5), over.Token);
        var told = new Dictionary<string, Guid?>();

        // Continue until at least one instance has been killed, even on a fast machine.
        while (told.Count < Registrations || site.Killed == 0)
        {
            string[] names = [.. Enumerable.Range(told.Count + 1, AtOnce).Select(number => $"User {number}")];
            var ids = await Task.WhenAll(names.Select(clients.RegisterAsync));
            foreach (var (name, id) in names.Zip(ids))
                told.Add(name, id);
        }

        await over.CancelAsync();
        await Task.WhenAll(cutting, killing);
        clients.Surprises.ShouldBeEmpty();
        clients.Repeated.ShouldBeGreaterThan(0);
        (await _database.UsersAsync()).Select(row => (row.UserName, (Guid?)row.Id)).ShouldBe(told.Select(one => (one.Key, one.Value)), ignoreOrder: true);
        await Eventually.BecomesTrueAsync(async () => await _database.UnsentPointsAsync() == 0, "all points are sent", TimeSpan.FromMinutes(2));
        (await points.Http.GetFromJsonAsync<PointsTotal>("points")).ShouldBe(new PointsTotal(told.Count * 100));
    }

    [Fact]
    public async Task An_answer_that_a_server_committed_before_it_was_killed_comes_from_the_next_server()
    {
        // This listener accepts a connection and never responds, so the instance blocks between its commit and its response.
        using var silentPoints = new TcpListener(IPAddress.Loopback, 0);
        silentPoints.Start();
        var settings = Settings(new Uri($"http://{silentPoints.LocalEndpoint}"));
        await using var first = await ApiProcess.StartAsync<RegisterUser>(settings);
        await using var second = await ApiProcess.StartAsync<RegisterUser>(settings);
        var lost = SendAsync(first);
        await Eventually.BecomesTrueAsync(async () => (await _database.UsersAsync()).Count == 1, "the user is stored");

        await first.KillAsync();
        await Should.ThrowAsync<HttpRequestException>(() => lost.WithPatience());

        HttpResponseMessage answer = null!;
        await Eventually.BecomesTrueAsync(
            async () => (answer = await SendAsync(second)).StatusCode != HttpStatusCode.Conflict, "the lock of the killed instance has expired");
        answer.StatusCode.ShouldBe(HttpStatusCode.Created);
        answer.Headers.GetValues("Idempotent-Replayed").ShouldBe(["true"]);
        (await answer.Content.ReadFromJsonAsync<RegistrationResponse>())!.Id.ShouldBe((await _database.UsersAsync()).ShouldHaveSingleItem().Id);

        static Task<HttpResponseMessage> SendAsync(ApiProcess server) => server.Http.SendAsync(
            new HttpRequestMessage(HttpMethod.Post, "users") { Headers = { { "Idempotency-Key", "a" } }, Content = JsonContent.Create(new { userName = "Ada" }) });
    }

    private Dictionary<string, string> Settings(Uri points) => new()
    {
        ["ConnectionStrings:Redis"] = redis.Server.ConnectionString,
        ["ConnectionStrings:Users"] = _database.ConnectionStringOf("any"),
        ["Points:BaseUrl"] = $"{points}",
        ["KeySpace"] = _keySpace,
        ["RedisLocking:Ttl"] = "00:00:02",
    };
}
