using System.Net;
using Npgsql;
using RedisLocking.TestSupport;
using UserRegistration;

namespace RedisLocking.Samples.Tests.Registrations;

/// <summary>Runs the contract with locks in Redis and users in PostgreSQL. Each test has a dedicated schema.</summary>
public sealed class RegistrationOnPostgresTests(RedisServerFixture redis, PostgresServerFixture postgres) : RegistrationContract
{
    // The advisory lock that PostgresTables acquires before it creates the tables.
    private const int TableCreationLockId = 4711;

    private readonly string _keySpace = $"registrations-{Guid.NewGuid():N}";
    private string? _usersConnectionString;

    [Fact]
    public async Task Two_servers_register_a_name_once()
    {
        await using var other = Start();
        var responses = await Task.WhenAll(Enumerable.Range(0, 200).Select(number => (number % 2 == 0 ? Api : other).RegisterAsync("Ada")));

        responses.Count(response => response.StatusCode == HttpStatusCode.Created).ShouldBe(1);
        responses.Count(response => response.StatusCode == HttpStatusCode.Conflict).ShouldBe(199);
        (await other.FindUsersAsync("ada")).ShouldHaveSingleItem();
    }

    [Fact]
    public async Task Slow_table_creation_delays_startup_without_failing_it()
    {
        const string schema = "slow";
        await using var database = await PostgresServer.StartAsync();
        await using var connection = new NpgsqlConnection(database.ConnectionString);
        await connection.OpenAsync();
        await ExecuteAsync(connection, $"CREATE SCHEMA {schema}; SELECT pg_advisory_lock({TableCreationLockId})");
        var starting = ApiProcess.StartAsync<RegisterUser>(CreateSettings($"{database.ConnectionString};Search Path={schema}"));
        await Eventually.BecomesTrueAsync(
            async () => await ExecuteAsync(connection, "SELECT count(*) FROM pg_locks WHERE locktype = 'advisory' AND NOT granted") is 1L,
            "table creation waits for the advisory lock");

        // Wait for twice the interval at which the API polls for unsent points.
        await Task.Delay(TimeSpan.FromSeconds(2));
        await ExecuteAsync(connection, $"SELECT pg_advisory_unlock({TableCreationLockId})");

        await using var api = await starting;
        using var response = await api.Http.PostAsJsonAsync("users", new { userName = "Ada" });
        response.StatusCode.ShouldBe(HttpStatusCode.Created);
    }

    [Fact]
    public async Task Registration_returns_503_and_leaves_no_lock_when_the_database_is_unavailable()
    {
        await using var database = await PostgresServer.StartAsync();
        await using var api = Start(database.ConnectionString);
        (await api.RegisterAsync("before")).StatusCode.ShouldBe(HttpStatusCode.Created);

        await database.DisposeAsync();

        using var response = await api.RegisterAsync("after");
        response.StatusCode.ShouldBe(HttpStatusCode.ServiceUnavailable);

        // Apart from stored responses, only the fencing token counter remains.
        var keys = (await redis.Server.CliAsync("KEYS", $"{_keySpace}:locks:*")).Texts;
        keys.Where(key => key?.EndsWith("}:answer", StringComparison.Ordinal) is not true).ShouldBe([$"{_keySpace}:locks:token"]);
    }

    protected override RegistrationApi Start()
    {
        _usersConnectionString ??= CreateSchema();
        return Start(_usersConnectionString);
    }

    private string CreateSchema()
    {
        var schema = $"t{Guid.NewGuid():N}";
        using var connection = new NpgsqlConnection(postgres.Server.ConnectionString);
        connection.Open();
        using var create = new NpgsqlCommand($"CREATE SCHEMA {schema}", connection);
        create.ExecuteNonQuery();
        return $"{postgres.Server.ConnectionString};Search Path={schema}";
    }

    private RegistrationApi Start(string users) => new(CreateSettings(users));

    private Dictionary<string, string> CreateSettings(string users) => new()
    {
        ["ConnectionStrings:Redis"] = redis.Server.ConnectionString,
        ["ConnectionStrings:Users"] = users,
        ["KeySpace"] = _keySpace,
        ["RedisLocking:OperationDeadline"] = $"{TestTimeouts.ServerCall:c}",
    };

    private static async Task<object?> ExecuteAsync(NpgsqlConnection connection, string sql)
    {
        await using var command = new NpgsqlCommand(sql, connection);
        return await command.ExecuteScalarAsync();
    }
}
