using RedisLocking.TestSupport;
using RedisLocking.TestWorker;

namespace RedisLocking.Fencing.Tests.Sql;

/// <summary>
/// Tests the case that no lock with a TTL can prevent: a process is paused after it last checked its lease and before its write. Its lock expires, another
/// process acquires it and writes, and then the first process resumes.
/// </summary>
[Tier.System]
public sealed class PausedHolderTests(PostgresServerFixture postgres)
{
    /// <summary>The worker commands that acquire the lock or win the election.</summary>
    private static readonly Func<int, string> Holds = ttl => $"acquire register:ann 60000 {ttl}", Leads = ttl => $"campaign register:ann {ttl} {ttl}";

    [Fact]
    public async Task Database_rejects_a_holder_that_was_paused_before_its_write()
    {
        await using var database = await CreateAsync();

        (await StopBeforeTheWriteAsync(database, "fenced", Holds)).ShouldBe("stale");

        (await database.CountAsync("users")).ShouldBe(1);
        (await database.CountAsync("points")).ShouldBe(1);
    }

    [Fact]
    public async Task Database_rejects_a_leader_that_was_paused_before_its_write()
    {
        await using var database = await CreateAsync();

        (await StopBeforeTheWriteAsync(database, "fenced", Leads)).ShouldBe("stale");

        (await database.CountAsync("users")).ShouldBe(1);
        (await database.CountAsync("points")).ShouldBe(1);
    }

    [Fact]
    public async Task Paused_holder_writes_a_duplicate_without_the_fence()
    {
        await using var database = await CreateAsync();

        (await StopBeforeTheWriteAsync(database, "unfenced", Holds)).ShouldBe("registered");

        (await database.CountAsync("users")).ShouldBe(2);
        (await database.CountAsync("points")).ShouldBe(2);
    }

    private static async Task<string> StopBeforeTheWriteAsync(TestDatabase database, string how, Func<int, string> takes)
    {
        await using var redis = await RedisServer.StartAsync();
        await using var stopped = await WorkerProcess.StartAsync(redis, database.ConnectionString);
        await using var other = await WorkerProcess.StartAsync(redis, database.ConnectionString);
        await stopped.SendAsync(takes(3000));
        var token = TokenIn(await stopped.NextLineAsync());
        await stopped.SendAsync($"register ann {how}");
        (await stopped.NextLineAsync()).ShouldBe("looked");

        stopped.Pause();
        await other.SendAsync(takes(30_000));
        TokenIn(await other.NextLineAsync()).ShouldBeGreaterThan(token);
        await other.SendAsync($"register ann {how}");
        (await other.NextLineAsync()).ShouldBe("looked");
        await other.SendAsync("go on");
        (await other.NextLineAsync()).ShouldBe("registered");

        stopped.Resume();
        await stopped.SendAsync("go on");
        return await OutcomeAsync(stopped);
    }

    // The worker can also report the loss of its lease at about the same time, so that line is skipped.
    private static async Task<string> OutcomeAsync(WorkerProcess worker)
    {
        var line = await worker.NextLineAsync();
        return line == "lost" ? await worker.NextLineAsync() : line;
    }

    private async Task<TestDatabase> CreateAsync()
    {
        var database = await TestDatabase.CreateAsync(new NpgsqlDriver(postgres));
        await database.ExecuteAsync("CREATE TABLE users (name text NOT NULL); CREATE TABLE points (name text NOT NULL, points int NOT NULL)");
        return database;
    }

    private static FencingToken TokenIn(string line)
    {
        line.ShouldStartWith("granted ");
        return FencingToken.Parse(line["granted ".Length..], null);
    }
}
