using RedisLocking.TestSupport;

namespace RedisLocking.Tests.Mutexes;

/// <summary>Verifies that renewals and releases compare the value first, so that they don't modify a key that another owner wrote.</summary>
[Tier.Redis]
public sealed class ForeignLockTests(RedisServerFixture redis)
{
    private static readonly TimeSpan Ttl = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan LongTtl = TimeSpan.FromMinutes(10);

    private readonly string _prefix = Providers.NewPrefix();

    private RedisServer Server => redis.Server;

    private string Key => $"{_prefix}:{{order:42}}";

    [Fact]
    [Tier.System]
    public async Task Renewal_does_not_recreate_a_missing_key_and_signals_the_loss_before_the_TTL()
    {
        var ttl = TimeSpan.FromSeconds(12);
        await using var locks = Open(ttl);
        await using var lease = await locks.Mutex("order:42").AcquireAsync(TimeSpan.Zero);
        await Server.CliAsync("DEL", Key);

        // The renewal is due after a third of the TTL. The bound allows for a busy machine but is still less than the TTL.
        (await lease.UntilLostAsync(ttl * 2)).ShouldBeLessThan(ttl * 0.9);

        (await Server.CliAsync("EXISTS", Key)).Number.ShouldBe(0);
        Should.Throw<LockLostException>(lease.ThrowIfLost).Message.ShouldContain("order:42");
        (await lease.ReleaseAsync()).ShouldBeFalse();
    }

    [Fact]
    [Tier.System]
    public async Task Renewal_and_release_do_not_modify_a_lock_that_another_caller_acquired()
    {
        await using var locks = Open();
        await using var lease = await locks.Mutex("order:42").AcquireAsync(TimeSpan.Zero);
        await Server.CliAsync("SET", Key, "v1/other/1/zzz/1", "PX", "60000");

        await lease.UntilLostAsync(TimeSpan.FromSeconds(10));
        (await lease.ReleaseAsync()).ShouldBeFalse();

        (await Server.CliAsync("GET", Key)).Text.ShouldBe("v1/other/1/zzz/1");
        (await Server.CliAsync("PTTL", Key)).Number.ShouldBeGreaterThan(30_000);
    }

    [Fact]
    public async Task Release_does_not_delete_a_lock_that_another_caller_acquired()
    {
        await using var locks = Open(LongTtl);
        await using var lease = await locks.Mutex("order:42").AcquireAsync(TimeSpan.Zero);
        await Server.CliAsync("SET", Key, "v1/other/1/zzz/1");

        (await lease.ReleaseAsync()).ShouldBeFalse();

        (await Server.CliAsync("GET", Key)).Text.ShouldBe("v1/other/1/zzz/1");
    }

    [Fact]
    public async Task Release_returns_false_when_the_lock_key_became_a_list()
    {
        await using var locks = Open(LongTtl);
        await using var lease = await locks.Mutex("order:42").AcquireAsync(TimeSpan.Zero);
        await Server.CliAsync("DEL", Key);
        await Server.CliAsync("RPUSH", Key, "x");

        (await lease.ReleaseAsync()).ShouldBeFalse();

        (await Server.CliAsync("TYPE", Key)).Text.ShouldBe("list");
    }

    [Fact]
    public async Task Lock_key_without_an_expiration_is_a_conflict()
    {
        await using var locks = Open();
        await Server.CliAsync("SET", Key, "v1/other/1/zzz/1");

        (await locks.Mutex("order:42").TryAcquireAsync()).ShouldBeNull();
        (await locks.Mutex("order:42").TryAcquireAsync(TimeSpan.FromMilliseconds(50))).ShouldBeNull();
    }

    [Theory]
    [InlineData("SET", "foreign value")]
    [InlineData("SET", "v2/host/1/zzz/1")]
    [InlineData("RPUSH", "x")]
    public async Task Key_in_an_unknown_format_throws_LockUnavailableException_and_is_not_overwritten(string command, string value)
    {
        await using var locks = Open();
        await Server.CliAsync(command, Key, value);

        var failure = await Should.ThrowAsync<LockUnavailableException>(async () => await locks.Mutex("order:42").TryAcquireAsync(TimeSpan.FromSeconds(1)));

        failure.Name.Value.ShouldBe("order:42");
        failure.Message.ShouldContain("order:42");
        (await Server.CliAsync("TYPE", Key)).Text.ShouldBe(command == "SET" ? "string" : "list");

        // The missing counter shows that no fencing token was issued.
        (await Server.CliAsync("EXISTS", $"{_prefix}:token")).Number.ShouldBe(0);
    }

    [Fact]
    [Tier.System]
    public async Task Lock_is_renewed_beyond_its_TTL_until_it_is_released()
    {
        await using var locks = Open();
        await using var lease = await locks.Mutex("order:42").AcquireAsync(TimeSpan.Zero);

        var renewals = 0;
        var previousTtl = long.MaxValue;
        await Eventually.BecomesTrueAsync(
            async () =>
            {
                var ttl = (await Server.CliAsync("PTTL", Key)).Number;
                if (ttl > previousTtl)
                    renewals++;
                previousTtl = ttl;
                return renewals >= 6;
            },
            "the key was renewed six times");

        lease.Lost.IsCancellationRequested.ShouldBeFalse();
        lease.ThrowIfLost();
        (await lease.ReleaseAsync()).ShouldBeTrue();
        (await Server.CliAsync("EXISTS", Key)).Number.ShouldBe(0);
    }

    private RedisLockProvider Open(TimeSpan? ttl = null) => Providers.Open(Server, options =>
    {
        options.KeyPrefix = _prefix;
        options.Ttl = ttl ?? Ttl;
    });
}
