using System.Text.Json;
using RedisLocking.Cli.Tests.Driving;
using RedisLocking.TestSupport;

namespace RedisLocking.Cli.Tests.Commands;

/// <summary>Tests the <c>list</c>, <c>watch</c> and <c>break</c> commands.</summary>
public sealed class InspectionTests(RedisServerFixture redis) : IClassFixture<RedisServerFixture>
{
    [Fact]
    public async Task List_prints_one_line_per_holder_with_its_owner()
    {
        await Redislock.RunAsync(redis.Server, "acquire", "--key", "list:b", "--ttl", "10m", "--owner", "job 7");
        await Redislock.RunAsync(redis.Server, "acquire", "--key", "list:a\nb", "--ttl", "10m", "--permits", "3", "--owner", "mailer");

        var list = (await Redislock.RunAsync(redis.Server, "list", "list:")).Output.Split('\n', StringSplitOptions.RemoveEmptyEntries);

        list.Length.ShouldBe(2);
        list[0].Split('\t')[..3].ShouldBe(["list:a\\u000Ab", "semaphore 1/3", "mailer"]);
        list[1].Split('\t')[..3].ShouldBe(["list:b", "mutex", "job 7"]);
    }

    [Fact]
    public async Task List_JSON_uses_the_same_fields_as_the_service()
    {
        await Redislock.RunAsync(redis.Server, "acquire", "--key", "json list", "--ttl", "10m", "--mode", "read", "--owner", "o");

        var lockInfo = JsonElement.Parse((await Redislock.RunAsync(redis.Server, "list", "json list", "--json")).Output).EnumerateArray()
            .ShouldHaveSingleItem();

        lockInfo.GetProperty("type").GetString().ShouldBe("readWrite");
        lockInfo.GetProperty("holderCount").GetInt32().ShouldBe(1);
        var holder = lockInfo.GetProperty("holders").EnumerateArray().ShouldHaveSingleItem();
        holder.GetProperty("owner").GetString().ShouldBe("o");
        holder.GetProperty("mode").GetString().ShouldBe("read");
        holder.GetProperty("detached").GetBoolean().ShouldBeTrue();
    }

    [Theory]
    [InlineData("C.UTF-8", "größe+東京")]
    [InlineData("en_US.ISO-8859-1", @"gr\u00F6\u00DFe+\u6771\u4EAC")]
    public async Task JSON_escapes_non_ASCII_letters_only_if_the_console_is_not_UTF8(string locale, string expected)
    {
        await Redislock.RunAsync(redis.Server, "acquire", "--key", $"{locale}:größe+東京", "--ttl", "10m");

        await using var list = Redislock.StartWith(new() { ["LC_ALL"] = locale }, "list", locale, "--json", "--redis", redis.Server.ConnectionString);

        (await list.WaitForExitAsync()).Output.ShouldContain($"\"{locale}:{expected}\"", Case.Sensitive);
    }

    [Fact]
    public async Task Redis_address_can_come_from_the_ConnectionStrings_variable()
    {
        await Redislock.RunAsync(redis.Server, "acquire", "--key", "environment", "--ttl", "10m");
        await using var list = Redislock.StartWith(new() { ["ConnectionStrings__Redis"] = $"redis://{redis.Server.Endpoint}" }, "list", "environment");

        (await list.WaitForExitAsync()).Output.ShouldStartWith("environment\t");
    }

    [Fact]
    public async Task List_prints_an_empty_array_when_no_lock_matches() =>
        (await Redislock.RunAsync(redis.Server, "list", "no such prefix", "--json")).Output.ShouldBe("[]\n");

    [Fact]
    public async Task Watch_reports_acquisitions_and_releases_until_interrupted()
    {
        await using var watch = Redislock.Start(redis.Server, "watch", "watched:", "--interval", "50ms", "--json");
        Task AcquireAsync() => Redislock.RunAsync(redis.Server, "acquire", "--key", "watched:a", "--ttl", "10m", "--owner", "o");
        using (var lockEvent = await RepeatUntilEventAsync("granted", AcquireAsync))
            lockEvent.RootElement.GetProperty("owner").GetString().ShouldBe("o");
        using (var lockEvent = await RepeatUntilEventAsync("ended", () => redis.Server.CliAsync("DEL", "locks:{watched:a}")))
            lockEvent.RootElement.GetProperty("name").GetString().ShouldBe("watched:a");

        watch.Signal(Redislock.SigInt);

        (await watch.WaitForExitAsync()).ExitCode.ShouldBe(ExitStatus.Interrupted);

        // Locks that exist at the first poll produce no event. The time of that poll is unknown, so repeat the action until an event arrives.
        async Task<JsonDocument> RepeatUntilEventAsync(string type, Func<Task> act)
        {
            var line = watch.NextLineAsync();
            do
            {
                await act();
                await line.CompletesWithinAsync(TimeSpan.FromMilliseconds(500));
                if (!line.IsCompleted && type == "granted")
                    await redis.Server.CliAsync("DEL", "locks:{watched:a}");
            }
            while (!line.IsCompleted);
            var reported = JsonDocument.Parse(await line);

            // This event is for a lock that existed at the first poll and was then deleted by the loop above.
            if (type == "granted" && reported.RootElement.GetProperty("type").GetString() == "ended")
            {
                reported.Dispose();
                return await RepeatUntilEventAsync(type, act);
            }

            reported.RootElement.GetProperty("type").GetString().ShouldBe(type);
            return reported;
        }
    }

    [Fact]
    public async Task Break_releases_the_lock_and_its_holder_exits_with_76()
    {
        await using var run = Redislock.Start(
            redis.Server, "run", "--key", "broken", "--ttl", "15s", "--owner", "slow job", "--", "sh", "-c", "echo held; exec sleep 300");
        await run.NextLineAsync();

        var broken = await Redislock.RunAsync(redis.Server, "break", "broken", "--yes");

        broken.ExitCode.ShouldBe(0);
        broken.Output.ShouldStartWith("broken: force-released from slow job; a resource that has seen the token ");
        (await run.WaitForExitAsync()).ExitCode.ShouldBe(ExitStatus.Lost);
        var secondBreak = await Redislock.RunAsync(redis.Server, "break", "broken", "--yes");
        secondBreak.ExitCode.ShouldBe(1);
        secondBreak.Error.ShouldBe("redislock: lock 'broken' is not held.\n");
    }

    [Fact]
    public async Task Break_command_requires_the_yes_option_without_a_terminal()
    {
        await Redislock.RunAsync(redis.Server, "acquire", "--key", "unconfirmed", "--ttl", "10m");

        var broken = await Redislock.RunAsync(redis.Server, "break", "unconfirmed");

        broken.ExitCode.ShouldBe(ExitStatus.Usage);
        broken.Error.ShouldContain("--yes");
        (await redis.Server.CliAsync("EXISTS", "locks:{unconfirmed}")).Number.ShouldBe(1);
    }
}
