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
    [Fact]
    public async Task Database_rejects_a_holder_that_was_paused_before_its_write()
    {
        await using var database = await CreateAsync();

        (await PauseBeforeWriteAsync(database, "fenced", AcquireCommand)).ShouldBe("stale");

        (await database.CountAsync("users")).ShouldBe(1);
        (await database.CountAsync("points")).ShouldBe(1);
    }

    [Fact]
    public async Task Database_rejects_a_leader_that_was_paused_before_its_write()
    {
        await using var database = await CreateAsync();

        (await PauseBeforeWriteAsync(database, "fenced", CampaignCommand)).ShouldBe("stale");

        (await database.CountAsync("users")).ShouldBe(1);
        (await database.CountAsync("points")).ShouldBe(1);
    }

    [Fact]
    public async Task Paused_holder_writes_a_duplicate_without_the_fence()
    {
        await using var database = await CreateAsync();

        (await PauseBeforeWriteAsync(database, "unfenced", AcquireCommand)).ShouldBe("registered");

        (await database.CountAsync("users")).ShouldBe(2);
        (await database.CountAsync("points")).ShouldBe(2);
    }

    private static string AcquireCommand(int ttlMilliseconds) => $"acquire register:ann 60000 {ttlMilliseconds}";

    private static string CampaignCommand(int ttlMilliseconds) => $"campaign register:ann {ttlMilliseconds} {ttlMilliseconds}";

    private static async Task<string> PauseBeforeWriteAsync(TestDatabase database, string mode, Func<int, string> formatCommand)
    {
        await using var redis = await RedisServer.StartAsync();
        await using var paused = await WorkerProcess.StartAsync(redis, database.ConnectionString);
        await using var other = await WorkerProcess.StartAsync(redis, database.ConnectionString);

        // The first worker acquires the lock and looks for the user. It reports "looked", and is paused before it writes.
        await paused.SendAsync(formatCommand(5000));
        var token = ParseToken(await paused.NextLineAsync());
        await paused.SendAsync($"register ann {mode}");
        (await paused.NextLineAsync()).ShouldBe("looked");

        paused.Pause();

        // The second worker acquires the lock when the first worker's lease expires, and registers the user.
        await other.SendAsync(formatCommand(30_000));
        ParseToken(await other.NextLineAsync()).ShouldBeGreaterThan(token);
        await other.SendAsync($"register ann {mode}");
        (await other.NextLineAsync()).ShouldBe("looked");
        await other.SendAsync("continue");
        (await other.NextLineAsync()).ShouldBe("registered");

        // The first worker resumes and attempts its write.
        paused.Resume();
        await paused.SendAsync("continue");
        return await ReadOutcomeAsync(paused);
    }

    // The worker can also report the loss of its lease at about the same time, so that line is skipped.
    private static async Task<string> ReadOutcomeAsync(WorkerProcess worker)
    {
        var line = await worker.NextLineAsync();
        if (line == "lost")
            line = await worker.NextLineAsync();
        return line;
    }

    private async Task<TestDatabase> CreateAsync()
    {
        var database = await TestDatabase.CreateAsync(new NpgsqlDriver(postgres));
        await database.ExecuteAsync("CREATE TABLE users (name text NOT NULL); CREATE TABLE points (name text NOT NULL, points int NOT NULL)");
        return database;
    }

    private static FencingToken ParseToken(string line)
    {
        line.ShouldStartWith("granted ");
        return FencingToken.Parse(line["granted ".Length..], provider: null);
    }
}
