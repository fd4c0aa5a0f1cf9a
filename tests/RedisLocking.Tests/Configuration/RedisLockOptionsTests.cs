using NSubstitute;
using StackExchange.Redis;

namespace RedisLocking.Tests.Configuration;

[Tier.Unit]
public sealed class RedisLockOptionsTests
{
    public static TheoryData<string, Action<RedisLockOptions>> InvalidOptions => new()
    {
        { "Ttl", options => options.Ttl = TimeSpan.FromMilliseconds(99) },
        { "Ttl", options => options.Ttl = TimeSpan.FromHours(24) + TimeSpan.FromTicks(1) },
        { "Ttl", options => options.Ttl = TimeSpan.FromSeconds(-1) },
        { "MaxHold", options => options.MaxHold = TimeSpan.Zero },
        { "OperationDeadline", options => options.OperationDeadline = TimeSpan.FromMilliseconds(9) },
        { "OperationDeadline", options => options.OperationDeadline = TimeSpan.FromMinutes(2) },
        { "MaxOutage", options => options.MaxOutage = TimeSpan.FromSeconds(-1) },
        { "MaxTurn", options => options.MaxTurn = TimeSpan.FromTicks(-1) },
        { "MaxTurn", options => options.MaxTurn = TimeSpan.FromSeconds(11) },
        { "ReplicaAcks", options => options.ReplicaAcks = -1 },
        {
            "RestartHoldOff",
            options =>
            {
                options.RestartHoldOff = TimeSpan.FromMilliseconds(999);
                options.Ttl = TimeSpan.FromMilliseconds(500);
            }
        },
        { "RestartHoldOff", options => options.RestartHoldOff = TimeSpan.FromHours(25) },
        {
            "RestartHoldOff",
            options =>
            {
                options.RestartHoldOff = TimeSpan.FromSeconds(29);
                options.Ttl = TimeSpan.FromSeconds(30);
            }
        },
        { "ReplicaAcks", options => options.ReplicaAcks = 9 },
        { "KeyPrefix", options => options.KeyPrefix = "" },
        { "KeyPrefix", options => options.KeyPrefix = "a{b" },
        { "KeyPrefix", options => options.KeyPrefix = "a\nb" },
        { "KeyPrefix", options => options.KeyPrefix = new string('a', 129) },
        { "ConnectionString", options => options.ConnectionString = " " },
        { "ConnectionString", options => options.ConnectionString = null },
        { "ConnectionString", options => options.ConnectionString = "password=secret" },
        { "ConnectionString", options => options.ConnectionString = "localhost,syncTimeout=secret" },
    };

    [Theory]
    [MemberData(nameof(InvalidOptions), DisableDiscoveryEnumeration = true)]
    public void Error_for_an_invalid_option_includes_its_name_but_no_secret(string option, Action<RedisLockOptions> configure)
    {
        var options = new RedisLockOptions { ConnectionString = "localhost" };
        configure(options);

        var failure = Should.Throw<ArgumentException>(() => new RedisLockProvider(options));

        failure.Message.ShouldContain(option);
        failure.Message.ShouldNotContain("secret");
    }

    [Fact]
    [Tier.System]
    public void ReplicaAcks_cannot_be_combined_with_Quorum()
    {
        var options = new RedisLockOptions { Quorum = ["a", "b", "c"], ReplicaAcks = 1 };

        var failure = Should.Throw<ArgumentException>(() => new RedisQuorumLockProvider(options));

        failure.Message.ShouldContain("ReplicaAcks cannot be combined with Quorum");
    }

    [Fact]
    public void ReplicaAcks_requires_a_connection_string_even_if_a_connection_is_passed_in()
    {
        var connection = Substitute.For<IConnectionMultiplexer>();

        var failure = Should.Throw<ArgumentException>(() => new RedisLockProvider(connection, new RedisLockOptions { ReplicaAcks = 1 }));

        failure.Message.ShouldContain("ReplicaAcks needs ConnectionString");
    }

    [Fact]
    public async Task Provider_ignores_later_changes_to_its_options()
    {
        var options = new RedisLockOptions { ConnectionString = "localhost" };
        await using var locks = new RedisLockProvider(options);

        // This TTL is invalid, but the provider has its own copy of the options.
        options.Ttl = TimeSpan.Zero;

        locks.Mutex("a").ShouldNotBeNull();
    }
}
