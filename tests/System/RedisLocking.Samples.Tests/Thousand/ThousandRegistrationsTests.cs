using System.Net;
using PointsService;
using RedisLocking.TestSupport;
using UserRegistration;

namespace RedisLocking.Samples.Tests;

/// <summary>
/// Sends 1,000 registrations for 50 names to two instances. Any failure is injected halfway, while each remaining name has a registration between
/// its check and its write. Clients retry until they know that their name is registered. The instances, Redis and PostgreSQL are separate
/// processes.
/// </summary>
public sealed class ThousandRegistrationsTests(PostgresServerFixture postgres) : IAsyncLifetime
{
    private const string KeySpace = "thousand";
    private const int NameCount = 50;
    private const int Half = NameCount / 2;
    private const int RequestsPerName = 20;

    private static readonly TimeSpan Ttl = TimeSpan.FromSeconds(2);

    private UsersDatabase _database = null!;

    public async ValueTask InitializeAsync() => _database = await UsersDatabase.CreateAsync(postgres.Server);

    public ValueTask DisposeAsync() => _database.DisposeAsync();

    // CI runs only this case, which combines both failures.
    [Fact]
    [Tier.Campaign]
    public Task Every_name_is_registered_once_although_an_instance_is_killed_and_Redis_restarts() =>
        Every_name_is_registered_once_despite_a_failure_halfway(serverIsKilled: true, redisIsRestarted: true);

    [Theory]
    [Tier.Campaign, Extended]
    [InlineData(false, false)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    [InlineData(true, true)]
    public async Task Every_name_is_registered_once_despite_a_failure_halfway(bool serverIsKilled, bool redisIsRestarted)
    {
        await using var redis = await RedisServer.StartAsync();
        await using var points = await ApiProcess.StartAsync<PointsTotal>(new Dictionary<string, string>());
        await using var a = await StartAsync("a", redis, points);
        await using var b = await StartAsync("b", redis, points);
        var locks = new HeldLocks(redis, KeySpace, Ttl);
        var clients = new ConcurrentClients([a, b], RequestsPerName);
        string[] names = [.. Enumerable.Range(1, NameCount).Select(number => $"User {number}")];

        var firstHalf = await clients.RegisterAsync(names[..Half]);
        Task<IReadOnlyList<FinalResponse>> secondHalf;
        await using (await _database.BlockWritesAsync())
        {
            secondHalf = clients.RegisterAsync(names[Half..]);
            var busierName = await _database.WaitForBlockedWritesAsync(Half);
            var busier = busierName == "a" ? a : b;
            (await locks.FindHeldByAsync(busier)).ShouldNotBeEmpty();
            if (serverIsKilled)
                await busier.KillAsync();
            if (redisIsRestarted)
                await redis.RestartAsync();

            // Wait until the killed instance's locks have expired, and other requests have acquired the locks that were lost.
            await Eventually.BecomesTrueAsync(
                async () =>
                {
                    clients.UnexpectedResults.ShouldBeEmpty();
                    if (serverIsKilled)
                    {
                        var heldByKilled = await locks.FindHeldByAsync(busier);
                        if (heldByKilled.Count > 0)
                            return false;
                    }

                    var held = await locks.FindAllAsync();
                    return held.Count == Half;
                },
                "every name is locked by a running instance",
                TimeSpan.FromMinutes(2));
        }

        FinalResponse[] responses = [.. firstHalf, .. await secondHalf];

        // Wait for any lock that wasn't released to expire.
        await Task.Delay(Ttl + TimeSpan.FromSeconds(1));
        (await locks.FindAllAsync()).ShouldBeEmpty();
        await ShouldBeRegisteredOnceAsync(names, responses, points);
        if (!serverIsKilled && !redisIsRestarted)
            responses.Count(response => response.Status == HttpStatusCode.Created).ShouldBe(NameCount);
    }

    private async Task ShouldBeRegisteredOnceAsync(string[] names, FinalResponse[] responses, ApiProcess points)
    {
        var rows = await _database.ReadUsersAsync();
        rows.Select(row => row.UserName).ShouldBe(names, ignoreOrder: true);

        // A killed instance doesn't respond for the users that it stored, so there can be fewer 201 responses than users.
        responses.Length.ShouldBe(NameCount * RequestsPerName);
        responses.ShouldAllBe(response => response.Status == HttpStatusCode.Created || response.Status == HttpStatusCode.Conflict);
        var registered = responses.Select(response => response.UserId).OfType<Guid>().ToArray();
        registered.ShouldBeUnique();
        registered.ShouldBeSubsetOf(rows.Select(row => row.Id));

        await Eventually.BecomesTrueAsync(async () => await _database.CountUnsentPointsAsync() == 0, "all points are sent", TimeSpan.FromMinutes(2));
        foreach (var row in rows)
            (await points.Http.GetFromJsonAsync<PointsBalance>($"points/{row.Id}")).ShouldBe(new PointsBalance(row.Id, 100));
        (await points.Http.GetFromJsonAsync<PointsTotal>("points")).ShouldBe(new PointsTotal(NameCount * 100));
    }

    private Task<ApiProcess> StartAsync(string name, RedisServer redis, ApiProcess points) => ApiProcess.StartAsync<RegisterUser>(new Dictionary<string, string>
    {
        ["ConnectionStrings:Redis"] = redis.ConnectionString,
        ["ConnectionStrings:Users"] = _database.GetConnectionString(name),
        ["Points:BaseUrl"] = $"{points.Http.BaseAddress}",
        ["KeySpace"] = KeySpace,
        ["RedisLocking:Ttl"] = $"{Ttl:c}",
    });
}
