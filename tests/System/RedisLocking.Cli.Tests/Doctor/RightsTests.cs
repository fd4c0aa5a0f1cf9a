using RedisLocking.Cli.Doctor;
using RedisLocking.TestSupport;

namespace RedisLocking.Cli.Tests.Doctor;

[Extended]
public sealed class RightsTests
{
    private static readonly string[] DocumentedFeatures =
    [
        DocumentedPermissions.Mutexes, "reader-writer", "administration", "elections", "idempotent", "ReplicaAcks", "versioned values",
        "lifetimes", "listing", "history",
    ];

    private static IEnumerable<string> DocumentedRules => DocumentedFeatures.SelectMany(DocumentedPermissions.GetRowRules).Distinct();

    [Fact]
    public void Doctor_checks_every_documented_Redis_command() =>
        Permissions.All.SelectMany(permission => permission.TestCommands).Select(words => $"+{words[0]}").Distinct()
            .ShouldBe(DocumentedRules.Where(rule => rule.StartsWith('+') && !rule.StartsWith("+@", StringComparison.Ordinal)), ignoreOrder: true);

    [Fact]
    public async Task Doctor_passes_all_features_with_the_documented_permissions()
    {
        var (diagnosis, remainingKeys) = await ExamineAsync(DocumentedRules);

        diagnosis.ShouldHaveOnly(("persistence", Status.Warning));
        remainingKeys.ShouldBeEmpty();
    }

    [Fact]
    public async Task User_with_only_lock_permissions_gets_warnings_about_the_store()
    {
        var (diagnosis, remainingKeys) = await ExamineAsync(DocumentedPermissions.SetUserRules);

        diagnosis.ShouldHaveOnly(("persistence", Status.Warning), ("rights", Status.Warning), ("values", Status.Warning));
        diagnosis.GetCheck("rights").Advice!.ShouldContain("ACL SETUSER default ~store:* +hset");
        diagnosis.GetCheck("rights").Advice!.ShouldContain("&store:revision:*");
        diagnosis.GetCheck("history").Status.ShouldBe(Status.Skipped);
        remainingKeys.ShouldBeEmpty();
    }

    [Fact]
    public async Task All_missing_commands_and_channels_are_reported_together()
    {
        var (diagnosis, remainingKeys) = await ExamineAsync(DocumentedRules.Except(["+zrevrange", "+zcount", "&locks:wake:*"]));

        diagnosis.GetCheck("rights").Status.ShouldBe(Status.Failed);
        diagnosis.GetCheck("rights").Summary
            .ShouldBe("The Redis user lacks +zrevrange for all locks; &locks:wake:* for messages to waiters; +zcount for administration.");
        remainingKeys.ShouldBeEmpty();
    }

    [Theory]
    [InlineData("&locks:wake:*")]
    [InlineData("+subscribe")]
    public async Task Missing_pub_sub_permission_produces_a_warning(string missing)
    {
        var (diagnosis, remainingKeys) = await ExamineAsync(DocumentedRules.Except([missing]));

        diagnosis.ShouldHaveOnly(("persistence", Status.Warning), ("rights", Status.Warning), ("waiting", Status.Warning));
        diagnosis.GetCheck("rights").Advice!.ShouldEndWith($"ACL SETUSER default {missing} +unsubscribe");
        remainingKeys.ShouldBeEmpty();
    }

    [Fact]
    public async Task Doctor_without_SCAN_leaves_only_store_records_that_expire()
    {
        var (diagnosis, remainingKeys) = await ExamineAsync(DocumentedRules.Except(["+scan"]));

        diagnosis.ShouldHaveOnly(
            ("persistence", Status.Warning),
            ("rights", Status.Warning),
            ("administration", Status.Warning),
            ("listing", Status.Warning),
            ("cleanup", Status.Unknown));
        remainingKeys.ShouldAllBe(key => key.Name.StartsWith("store:", StringComparison.Ordinal) && key.Ttl > 0 && key.Ttl <= 600);
    }

    [Fact]
    public async Task Doctor_lists_the_keys_that_it_cannot_delete()
    {
        var (diagnosis, remainingKeys) = await ExamineAsync(DocumentedRules.Except(["+del"]), DoctorRunner.ShortTimeout);

        diagnosis.GetCheck("mutex").Status.ShouldBe(Status.Failed);
        diagnosis.GetCheck("cleanup").Status.ShouldBe(Status.Warning);
        remainingKeys.ShouldNotBeEmpty();
        diagnosis.LeftKeys.ShouldBe(remainingKeys.Select(key => key.Name), ignoreOrder: true);
    }

    [Fact]
    public async Task Doctor_fails_when_a_rejected_login_falls_back_to_the_default_user()
    {
        await using var redis = await RedisServer.StartAsync();

        var rights = (await DoctorRunner.RunAsync($"{redis.Endpoint},user=app,password=wrong")).GetCheck("rights");

        rights.Status.ShouldBe(Status.Failed);
        rights.Summary.ShouldStartWith("Authentication as 'app' failed");
    }

    private static async Task<(Diagnosis Diagnosis, List<(string Name, long Ttl)> RemainingKeys)> ExamineAsync(
        IEnumerable<string> rules, TimeSpan? timeout = null)
    {
        await using var redis = await RestrictedRedis.StartAsync();
        await redis.AllowOnlyAsync(rules);
        var diagnosis = await DoctorRunner.RunAsync(redis.Server.ConnectionString, timeout);
        var remainingKeys = new List<(string, long)>();
        foreach (var key in (await redis.Administrator.SendAsync("KEYS", "*")).Texts)
            remainingKeys.Add((key!, (await redis.Administrator.SendAsync("TTL", key!)).Number));
        return (diagnosis, remainingKeys);
    }
}
