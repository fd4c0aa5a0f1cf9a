using System.Net;
using Npgsql;
using RedisLocking.TestSupport;
using UserRegistration;

namespace RedisLocking.Samples.Tests.Registrations;

/// <summary>
/// Tests fencing with an instance that is paused during a registration for longer than its lock's TTL. Both instances are processes that use a
/// real database.
/// </summary>
public sealed class PausedServerTests(RedisServerFixture redis, PostgresServerFixture postgres) : IAsyncLifetime
{
    private readonly string _keySpace = $"paused-{Guid.NewGuid():N}";
    private readonly string _schema = $"t{Guid.NewGuid():N}";
    private NpgsqlDataSource _database = null!;

    private string LockKey => $"{_keySpace}:locks:{{register:ada}}";

    public async ValueTask InitializeAsync()
    {
        _database = NpgsqlDataSource.Create($"{postgres.Server.ConnectionString};Search Path={_schema}");
        await ExecuteScalarAsync<object>($"CREATE SCHEMA {_schema}");
    }

    public ValueTask DisposeAsync() => _database.DisposeAsync();

    [Fact]
    public async Task Paused_instance_gets_503_and_one_user_is_stored_when_fencing_is_enabled()
    {
        var (paused, other) = await RegisterOnBothAsync(useFence: true);

        other.ShouldBe(HttpStatusCode.Created);
        paused.ShouldBe(HttpStatusCode.ServiceUnavailable);
        (await ExecuteScalarAsync<long>("SELECT count(*) FROM users")).ShouldBe(1);
        await Eventually.BecomesTrueAsync(async () => await ExecuteScalarAsync<long>("SELECT count(*) FROM points_unsent") == 0, "the points are sent");

        // The welcome points were granted once.
        (await redis.Server.CliAsync("HVALS", $"{_keySpace}:points")).Texts.ShouldBe(["100"]);
    }

    [Fact]
    public async Task Paused_instance_stores_a_duplicate_user_when_fencing_is_disabled()
    {
        var (paused, other) = await RegisterOnBothAsync(useFence: false);

        other.ShouldBe(HttpStatusCode.Created);
        paused.ShouldBe(HttpStatusCode.Created);
        (await ExecuteScalarAsync<long>("SELECT count(*) FROM users")).ShouldBe(2);
    }

    private async Task<(HttpStatusCode Paused, HttpStatusCode Other)> RegisterOnBothAsync(bool useFence)
    {
        // Only the first instance waits between its check and its write. Its TTL is much shorter than that delay.
        var name = $"{_schema}-a";
        await using var a = await StartAsync(useFence, name, thinkTime: "00:00:05", ttl: "00:00:01");

        // The second instance must not lose its lease, even if its first request is slow.
        await using var b = await StartAsync(useFence, $"{_schema}-b", thinkTime: "00:00:00", ttl: "00:05:00");
        var paused = RegisterAsync(a);
        await Eventually.BecomesTrueAsync(
            async () => await ExecuteScalarAsync<bool>(
                $"SELECT EXISTS (SELECT FROM pg_stat_activity WHERE application_name = '{name}' AND state = 'idle' AND query LIKE '%FROM users WHERE name%')"),
            "the first instance holds the lock and has checked for the user");
        a.Pause();
        HttpStatusCode other;
        try
        {
            await Eventually.BecomesTrueAsync(async () => (await redis.Server.CliAsync("EXISTS", LockKey)).Number == 0, "the lock has expired");
            other = await RegisterAsync(b);
        }
        finally
        {
            a.Resume();
        }

        return (await paused.WithTestTimeout(), other);
    }

    private Task<ApiProcess> StartAsync(bool useFence, string name, string thinkTime, string ttl) =>
        ApiProcess.StartAsync<RegisterUser>(new Dictionary<string, string>
        {
            ["ConnectionStrings:Redis"] = redis.Server.ConnectionString,
            ["ConnectionStrings:Users"] = $"{_database.ConnectionString};Application Name={name}",
            ["KeySpace"] = _keySpace,
            ["RedisLocking:Ttl"] = ttl,
            ["RedisLocking:OperationDeadline"] = $"{TestTimeouts.ServerCall:c}",
            ["Registration:UseFence"] = $"{useFence}",
            ["Registration:ThinkTime"] = thinkTime,
        });

    private static async Task<HttpStatusCode> RegisterAsync(ApiProcess api)
    {
        using var response = await api.Http.PostAsJsonAsync("users", new { userName = "Ada" });
        return response.StatusCode;
    }

    private async Task<T?> ExecuteScalarAsync<T>(string sql)
    {
        await using var command = _database.CreateCommand(sql);
        return (T?)await command.ExecuteScalarAsync();
    }
}
