using System.Net;
using Npgsql;
using RedisLocking.ExactlyOnce.Shop;
using RedisLocking.ExactlyOnce.Tests.Sites;
using RedisLocking.TestSupport;

namespace RedisLocking.ExactlyOnce.Tests;

/// <summary>Runs each cell of the manual's table of retries, with a real Redis server and a process that is killed.</summary>
public abstract class RetryTableTests(Database database) : DedicatedRedisTestBase
{
    private const string CrashesAfterCommit = "Crashes after its commit";
    private const string CrashesBeforeSave = "Crashes before it saves";
    private const string LosesData = "Succeeds, and Redis then loses its data";

    // The routes of the table's columns, in order.
    private static readonly string[] Routes = ["alone", "add-fence", "at-most-once", "fenced"];

    private static readonly Dictionary<string, RequestFailure> FailuresWithResponse = new()
    {
        ["Throws before it saves"] = RequestFailure.ThrowsBeforeSave,
        ["Throws after it saves"] = RequestFailure.ThrowsAfterSave,
        ["Returns 500 after it saves"] = RequestFailure.Returns500AfterSave,
        ["Returns 503 after it saves"] = RequestFailure.Returns503AfterSave,
    };

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Each_retry_has_the_result_in_the_manual(bool isFenced)
    {
        var routes = isFenced ? Routes[^1..] : Routes[..^1];
        var results = await RunCellsAsync(routes, await CreateSettingsAsync(storesResponses: isFenced));

        results.ShouldBe(ReadTable().Where(cell => routes.Contains(cell.Route)), ignoreOrder: true);
    }

    [Fact]
    public async Task Resumable_handler_that_is_killed_between_two_saves_completes_on_its_retry()
    {
        var settings = await CreateSettingsAsync(storesResponses: false);
        var crashed = await CrashAsync(["resumable"], settings);
        await using var shop = new ShopServer(typeof(User).Assembly.Location, settings);
        await shop.WaitUntilStartedAsync();

        foreach (var attempt in crashed)
        {
            using var retry = await attempt.SendAsync(shop, RequestFailure.None);
            using var replay = await attempt.SendAsync(shop, RequestFailure.None);

            (retry.StatusCode, replay.StatusCode).ShouldBe((HttpStatusCode.OK, HttpStatusCode.OK));
            (await shop.Http.GetFromJsonAsync<int>($"/count/{attempt.Key}")).ShouldBe(1);
            (await shop.Http.GetFromJsonAsync<int>($"/count/second-{attempt.Key}")).ShouldBe(1);
        }
    }

    /// <summary>Starts the database, and returns its connection string.</summary>
    protected abstract Task<string> StartDatabaseAsync();

    private static IEnumerable<(string Row, string Route, string Result)> ReadTable()
    {
        var lines = RepositoryRoot.Read("docs/web/idempotency.md").Split('\n', StringSplitOptions.TrimEntries);
        var rows = lines.SkipWhile(line => !line.StartsWith("| The first request |", StringComparison.Ordinal)).Skip(2).TakeWhile(line => line.Length > 0);
        return from row in rows
               let cells = row.Split('|', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)
               from column in Routes.Index()
               select (cells[0], column.Item, cells[column.Index + 1].Trim('*'));
    }

    private static Attempt[] CreateAttempts(string[] routes, string row) => [.. routes.Select(route => new Attempt(row, route, Guid.NewGuid()))];

    private async Task<string[]> CreateSettingsAsync(bool storesResponses) =>
    [
        $"--ConnectionStrings:Redis={Server.Endpoint}", $"--Database={database}", $"--Orders={await StartDatabaseAsync()}", $"--StoreAnswers={storesResponses}",
    ];

    private async Task<List<(string Row, string Route, string Result)>> RunCellsAsync(string[] routes, string[] settings)
    {
        var crashed = await CrashAsync(routes, settings);

        await using var shop = new ShopServer(typeof(User).Assembly.Location, settings);
        await shop.WaitUntilStartedAsync();
        List<(string, string, string)> results = [];
        foreach (var attempt in crashed)
            results.Add(await attempt.RetryAsync(shop));

        foreach (var (row, failure) in FailuresWithResponse)
        {
            foreach (var attempt in CreateAttempts(routes, row))
            {
                using var response = await attempt.SendAsync(shop, failure);
                ((int)response.StatusCode).ShouldBeGreaterThanOrEqualTo(500);
                results.Add(await attempt.RetryAsync(shop));
            }
        }

        var completed = CreateAttempts(routes, LosesData);
        foreach (var attempt in completed)
        {
            using var response = await attempt.SendAsync(shop, RequestFailure.None);
            response.StatusCode.ShouldBe(HttpStatusCode.OK);
        }

        await Eventually.BecomesTrueAsync(async () => (await FindLocksAsync()).Length == 0, "the keys are released");
        await Server.CliAsync("FLUSHALL");
        foreach (var attempt in completed)
            results.Add(await attempt.RetryAsync(shop));
        return results;
    }

    /// <summary>Kills an instance while it runs a request for each route and each point of a crash. Returns those requests.</summary>
    private async Task<List<Attempt>> CrashAsync(string[] routes, string[] settings)
    {
        await using var victim = new ShopServer(typeof(User).Assembly.Location, settings);
        await victim.WaitUntilStartedAsync();
        List<Attempt> attempts = [];
        List<Task> responses = [];

        // A fenced request that hangs before its commit blocks all other writers of SQLite, so it's the last one.
        await StartAndHangAsync(CrashesAfterCommit, RequestFailure.HangsAfterCommit);
        await StartAndHangAsync(CrashesBeforeSave, RequestFailure.HangsBeforeSave);
        await victim.Process.KillAsync();
        foreach (var response in responses)
            await response.ShouldThrowAsync<HttpRequestException>();

        // Expire the locks without waiting for their TTL.
        foreach (var key in await FindLocksAsync())
            await Server.CliAsync("DEL", key);
        return attempts;

        async Task StartAndHangAsync(string row, RequestFailure failure)
        {
            foreach (var attempt in CreateAttempts(routes, row))
            {
                attempts.Add(attempt);
                responses.Add(attempt.SendAsync(victim, failure));
                var line = $"{FailingShop.Hanging}{attempt.Key}";
                await Eventually.BecomesTrueAsync(() => victim.Process.Log.Contains(line, StringComparison.Ordinal), $"the request to {attempt.Route} hangs");
            }
        }
    }

    private async Task<string[]> FindLocksAsync() => [.. (await Server.CliAsync("KEYS", "*locks:{*}")).Texts.OfType<string>()];

    /// <summary>Represents the request of one cell. Its key is also the email address of its user.</summary>
    private sealed record Attempt(string Row, string Route, Guid Key)
    {
        public async Task<HttpResponseMessage> SendAsync(ShopServer shop, RequestFailure failure)
        {
            using var request = new HttpRequestMessage(HttpMethod.Post, $"/{Route}/{Key}");
            request.Headers.Add("Idempotency-Key", $"{Key}");
            request.Headers.Add(FailingShop.FailureHeader, $"{failure}");
            return await shop.Http.SendAsync(request);
        }

        /// <summary>Retries the request without a failure, and describes the result as the manual does.</summary>
        public async Task<(string Row, string Route, string Result)> RetryAsync(ShopServer shop)
        {
            var countBefore = await shop.Http.GetFromJsonAsync<int>($"/count/{Key}");
            using var response = await SendAsync(shop, RequestFailure.None);
            var count = await shop.Http.GetFromJsonAsync<int>($"/count/{Key}");

            var isReplay = response.Headers.Contains("Idempotent-Replayed");
            var result = (response.StatusCode, isReplay, countBefore, count) switch
            {
                (_, true, 1, 1) => "Replayed",
                (HttpStatusCode.Gone, false, _, _) when count == countBefore => "410",
                (HttpStatusCode.OK, false, 0, 1) => "Saves once",
                (HttpStatusCode.OK, false, 1, 2) => "Saves twice",
                var unexpected => $"{unexpected}",
            };
            return (Row, Route, result);
        }
    }
}

public sealed class SqliteRetryTableTests() : RetryTableTests(Database.Sqlite)
{
    protected override Task<string> StartDatabaseAsync() => Task.FromResult(DisposeAfterTest(new SqliteFolder()).ConnectionString);
}

public sealed class PostgreSqlRetryTableTests() : RetryTableTests(Database.PostgreSql)
{
    protected override async Task<string> StartDatabaseAsync() => $"{DisposeAfterTest(await PostgresServer.StartAsync()).ConnectionString};Database=postgres";
}

public sealed class PgBouncerRetryTableTests() : RetryTableTests(Database.PostgreSql)
{
    protected override async Task<string> StartDatabaseAsync()
    {
        var server = DisposeAfterTest(await PostgresServer.StartAsync());
        var settings = new NpgsqlConnectionStringBuilder(server.ConnectionString)
        {
            Database = "postgres",
            GssEncryptionMode = GssEncryptionMode.Disable,
            NoResetOnClose = true,
        };
        settings.Port = DisposeAfterTest(await PgBouncer.StartAsync(settings.Port, poolSize: 3)).Port;
        return settings.ConnectionString;
    }
}

public sealed class MySqlRetryTableTests() : RetryTableTests(Database.MySql)
{
    protected override async Task<string> StartDatabaseAsync() => $"{DisposeAfterTest(await MySqlServer.StartAsync()).ConnectionString};Database=shop";
}
