using RedisLocking.Cli.Doctor;
using RedisLocking.TestSupport;

namespace RedisLocking.Cli.Tests.Doctor;

public sealed class RightsTests
{
    private static readonly string[] Rows =
    [
        DocumentedPermissions.Mutexes, "readers", "administration", "elections", "idempotent", "ReplicaAcks", "versioned values",
        "lifetimes", "listing", "history",
    ];

    private static IEnumerable<string> Documented => Rows.SelectMany(DocumentedPermissions.Row).Distinct();

    [Fact]
    public void Every_documented_command_is_tried() =>
        Permissions.All.SelectMany(one => one.Trials).Select(words => $"+{words[0]}").Distinct()
            .ShouldBe(Documented.Where(rule => rule.StartsWith('+') && !rule.StartsWith("+@", StringComparison.Ordinal)), ignoreOrder: true);

    [Fact]
    public async Task With_the_documented_permissions_all_features_pass()
    {
        var (diagnosis, left) = await ExamineAsync(Documented);

        diagnosis.ShouldHaveOnly(("persistence", Status.Warning));
        left.ShouldBeEmpty();
    }

    [Fact]
    public async Task A_user_of_locks_alone_gets_warnings_about_the_store()
    {
        var (diagnosis, left) = await ExamineAsync(DocumentedPermissions.Line);

        diagnosis.ShouldHaveOnly(("persistence", Status.Warning), ("rights", Status.Warning), ("values", Status.Warning));
        diagnosis.Check("rights").Advice!.ShouldContain("ACL SETUSER default ~store:* +hset");
        diagnosis.Check("rights").Advice!.ShouldContain("&store:revision:*");
        diagnosis.Check("history").Status.ShouldBe(Status.Skipped);
        left.ShouldBeEmpty();
    }

    [Fact]
    public async Task All_missing_commands_and_the_channel_are_named_at_once()
    {
        var (diagnosis, left) = await ExamineAsync(Documented.Except(["+zrevrange", "+zcount", "&locks:wake:*"]));

        diagnosis.Check("rights").Status.ShouldBe(Status.Failed);
        diagnosis.Check("rights").Summary
            .ShouldBe("The Redis user lacks +zrevrange for all locks; &locks:wake:* for messages to waiters; +zcount for administration.");
        left.ShouldBeEmpty();
    }

    [Theory]
    [InlineData("&locks:wake:*")]
    [InlineData("+subscribe")]
    public async Task Waiting_without_messages_is_a_warning(string missing)
    {
        var (diagnosis, left) = await ExamineAsync(Documented.Except([missing]));

        diagnosis.ShouldHaveOnly(("persistence", Status.Warning), ("rights", Status.Warning), ("waiting", Status.Warning));
        diagnosis.Check("rights").Advice!.ShouldEndWith($"ACL SETUSER default {missing} +unsubscribe");
        left.ShouldBeEmpty();
    }

    [Fact]
    public async Task Without_SCAN_only_records_of_the_store_are_left_and_they_have_a_ttl()
    {
        var (diagnosis, left) = await ExamineAsync(Documented.Except(["+scan"]));

        diagnosis.ShouldHaveOnly(
            ("persistence", Status.Warning),
            ("rights", Status.Warning),
            ("administration", Status.Warning),
            ("listing", Status.Warning),
            ("cleanup", Status.Unknown));
        left.ShouldAllBe(key => key.Name.StartsWith("store:", StringComparison.Ordinal) && key.Ttl > 0 && key.Ttl <= 600);
    }

    [Fact]
    public async Task Keys_that_cannot_be_deleted_are_named()
    {
        var (diagnosis, left) = await ExamineAsync(Documented.Except(["+del"]), Examined.Short);

        diagnosis.Check("mutex").Status.ShouldBe(Status.Failed);
        diagnosis.Check("cleanup").Status.ShouldBe(Status.Warning);
        left.ShouldNotBeEmpty();
        diagnosis.LeftKeys.ShouldBe(left.Select(key => key.Name), ignoreOrder: true);
    }

    [Fact]
    public async Task A_refused_login_that_falls_back_to_the_default_user_fails()
    {
        await using var redis = await RedisServer.StartAsync();

        var rights = (await Examined.RunAsync($"{redis.Endpoint},user=app,password=wrong")).Check("rights");

        rights.Status.ShouldBe(Status.Failed);
        rights.Summary.ShouldStartWith("Authentication as 'app' failed");
    }

    private static async Task<(Diagnosis Diagnosis, List<(string Name, long Ttl)> Left)> ExamineAsync(IEnumerable<string> rules, TimeSpan? timeout = null)
    {
        await using var redis = await RestrictedRedis.StartAsync();
        await redis.AllowOnlyAsync(rules);
        var diagnosis = await Examined.RunAsync(redis.Server.ConnectionString, timeout);
        var left = new List<(string, long)>();
        foreach (var key in (await redis.Administrator.SendAsync("KEYS", "*")).Texts)
            left.Add((key!, (await redis.Administrator.SendAsync("TTL", key!)).Number));
        return (diagnosis, left);
    }
}
