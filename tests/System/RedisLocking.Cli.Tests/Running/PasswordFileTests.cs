using RedisLocking.Cli.Tests.Driving;
using RedisLocking.TestSupport;

namespace RedisLocking.Cli.Tests.Running;

[Extended]
public sealed class PasswordFileTests : IDisposable
{
    private readonly string _file = Path.GetTempFileName();

    [Fact]
    public async Task Password_file_can_change_while_run_holds_a_lock()
    {
        await using var redis = await RedisServer.StartAsync();
        await redis.CliAsync("ACL", "SETUSER", "job", "on", ">first", "allkeys", "allchannels", "allcommands");
        await File.WriteAllTextAsync(_file, "first\n");
        var environment = new Dictionary<string, string?> { ["REDISLOCK_REDIS"] = $"{redis.Endpoint},user=job", ["REDISLOCK_PASSWORD_FILE"] = _file };
        await using var run = Redislock.StartWith(
            environment, "run", "--key", "job", "--ttl", "12s", "--grace", "1s", "--", "sh", "-c", "echo held; read line");
        await run.NextLineAsync();

        // Change the password, write it with a byte order mark and a Windows line break, and force the tool to reconnect.
        await redis.CliAsync("ACL", "SETUSER", "job", "resetpass", ">second");
        await File.WriteAllTextAsync(_file, "\uFEFFsecond\r\n");
        (await redis.CliAsync("CLIENT", "KILL", "USER", "job")).Number.ShouldBeGreaterThan(0);
        var previousTtl = await GetRemainingTtlAsync(redis);
        await Eventually.BecomesTrueAsync(
            async () =>
            {
                var ttl = await GetRemainingTtlAsync(redis);
                var isRenewed = ttl > previousTtl;
                previousTtl = ttl;
                return isRenewed;
            },
            "the lease was renewed with the new password");
        await run.WriteAsync("done\n");

        (await run.WaitForExitAsync()).ShouldBe(new Redislock.Result(0, "held\n", ""));
        (await redis.CliAsync("EXISTS", "locks:{job}")).Number.ShouldBe(0);
    }

    [Fact]
    public async Task Password_file_that_is_emptied_during_a_run_is_reported_with_its_option()
    {
        // Without a password for the default user, a connection would still work after its login was rejected.
        await using var redis = await RedisServer.StartAsync(new RedisServerOptions { Password = "admin" });
        await redis.CliAsync("ACL", "SETUSER", "job", "on", ">first", "allkeys", "allchannels", "allcommands");
        await File.WriteAllTextAsync(_file, "first");
        await using var run = Redislock.Start(
            $"{redis.Endpoint},user=job", "run", "--password-file", _file, "--timeout", "2s", "--key", "job", "--ttl", "12s", "--grace", "1s",
            "--", "sh", "-c", "echo held; exec sleep 300");
        await run.NextLineAsync();

        await File.WriteAllTextAsync(_file, "");
        await redis.CliAsync("ACL", "SETUSER", "job", "resetpass", ">second");
        await redis.CliAsync("CLIENT", "KILL", "USER", "job");

        var result = await run.WaitForExitAsync();
        result.ExitCode.ShouldBe(ExitStatus.Lost);
        result.Error.ShouldContain("--password-file cannot be used", Case.Sensitive, result.Error);
        result.Error.ShouldNotContain(nameof(RedisLockOptions.PasswordFile));
    }

    [Fact]
    public async Task Doctor_uses_the_password_file_for_all_connections()
    {
        await using var redis = await RedisWithSentinels.StartAsync(password: "right", secureSentinels: true);
        await redis.SetDownAfterAsync(TimeSpan.FromSeconds(15)); // doctor warns about a longer time.
        await File.WriteAllTextAsync(_file, "right");

        await using var doctor = Redislock.Start(
            redis.SentinelConnectionString.Replace("=right", "=old", StringComparison.Ordinal), "doctor", "--password-file", _file);

        var result = await doctor.WaitForExitAsync();
        result.ExitCode.ShouldBe(0, result.Output + result.Error);
        foreach (var check in (string[])["servers", "sentinels", "mutex", "values", "cleanup"])
            result.Output.ShouldContain($"ok\t{check}\t");
    }

    public void Dispose() => File.Delete(_file);

    private static async Task<long> GetRemainingTtlAsync(RedisServer redis) => (await redis.CliAsync("PTTL", "locks:{job}")).Number;
}
