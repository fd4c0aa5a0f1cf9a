using Xunit;

namespace RedisLocking.TestSupport;

/// <summary>One way to write a setting. The library, the lock service, and the CLI are tested with the same table.</summary>
/// <param name="Name">The name of the option as it was typed.</param>
/// <param name="Value">The value as it was typed. <c>SERVER</c> and <c>PASSWORD</c> are placeholders.</param>
/// <param name="Expected">The resulting value. Null if the setting must be reported with a warning or an error instead.</param>
public sealed record SettingSpelling(string Name, string Value, string? Expected)
{
    /// <summary>The password of the test server. It must not appear in any message.</summary>
    public const string Password = "hunter2-of-the-test";

    /// <summary>The resulting value of a connection string with which a lock can be acquired.</summary>
    public const string Connected = "connected";

    private const string ConnectionString = "ConnectionString";
    private const string ThirtySeconds = "00:00:30";

    private static readonly SettingSpelling[] Table =
    [
        new("Ttl", "00:00:30", ThirtySeconds),
        new("Ttl", "0:0:30", ThirtySeconds),
        new("Ttl", "30s", ThirtySeconds),
        new("Ttl", " 30 s\r", ThirtySeconds),
        new("Ttl", "\"30s\"", ThirtySeconds),
        new("Ttl", "'00:00:30'", ThirtySeconds),
        new("Ttl", "1m30s", "00:01:30"),
        new("Ttl", "100 ms", "00:00:00.1000000"),
        new("Ttl", "24h", "1.00:00:00"),
        new("Ttl", "1.00:00:00", "1.00:00:00"),
        new("Ttl", "1", null),
        new("Ttl", "30", null),
        new("Ttl", "0:30", null),
        new("Ttl", "00:30", null),
        new("Ttl", "5:00", null),
        new("Ttl", "24:00:00", null),
        new("Ttl", "00:00:90", null),
        new("Ttl", "-30s", null),
        new("Ttl", "-00:00:30", null),
        new("Ttl", "PT30S", null),
        new("Ttl", "30s ConnectionString=SERVER,password=PASSWORD", null),
        new("OperationDeadline", "15s", "00:00:15"),
        new("OperationDeadline", "00:00:15", "00:00:15"),
        new("OperationDeadline", "15", null),
        new("OperationDeadline", "0:01", null),
        new("KeyPrefix", "shop", "shop"),
        new("KeyPrefix", "my shop", "my shop"),
        new("KeyPrefix", "\"shop\"", null),
        new("KeyPrefix", "'shop'", null),
        new("KeyPrefix", "shop ", null),
        new("KeyPrefix", "\uFEFFshop", null),
        new("KeyPrefx", "shop", null),
        new("Prefix", "shop", null),
        new("KEY_PREFIX", "shop", null),
        new("ReplicaAck", "1", null),
        new("RestartHoldof", "1m", null),
        new("ReplicaAcks", "one", null),
        new("ReleaseInBackground", "yes", null),
        new("Quorum", "SERVER,SERVER,SERVER,password=PASSWORD", null),
        new("Deadlocks", "false", null),
        new("Deadlocks:Detct", "false", null),
        new("Deadlocks:Recursion", "Deny", null),
        new(ConnectionString, "SERVER,password=PASSWORD", Connected),
        new(ConnectionString, "\"SERVER,password=PASSWORD\"", Connected),
        new(ConnectionString, "'redis://default:PASSWORD@SERVER'\r", Connected),
        new(ConnectionString, "\uFEFFredis://default:PASSWORD@SERVER", Connected),
        new(ConnectionString, "default:PASSWORD@SERVER", null),
        new(ConnectionString, "redis-cli --tls -u redis://default:PASSWORD@SERVER", null),
        new(ConnectionString, "\"redis://default:PASSWORD@SERVER/first\"", null),
        new(ConnectionString, "SERVER,password:PASSWORD", null),
        new(ConnectionString, "SERVER;password=PASSWORD", null),
        new(ConnectionString, "SERVER/0,password=PASSWORD", null),
    ];

    /// <summary>Gets the name and the value of each row.</summary>
    public static TheoryData<string, string> Rows => [.. Table.Select(spelling => (spelling.Name, spelling.Value))];

    /// <summary>Finds a row of <see cref="Rows"/>.</summary>
    public static SettingSpelling Find(string name, string value) => Table.Single(spelling => spelling.Name == name && spelling.Value == value);

    /// <summary>Gets the value with its placeholders replaced.</summary>
    public string GetValue(RedisServer server) =>
        Value.Replace("SERVER", server.Endpoint, StringComparison.Ordinal).Replace("PASSWORD", Password, StringComparison.Ordinal);

    /// <summary>Verifies that the setting either has the expected value and isn't reported, or is reported by name.</summary>
    /// <param name="actual">The resulting value, or null if the setting was rejected.</param>
    /// <param name="messages">All warnings and errors.</param>
    /// <param name="reportedName">The name of the setting in messages.</param>
    public void Verify(string? actual, IReadOnlyList<string> messages, string reportedName)
    {
        Assert.DoesNotContain(messages, message => message.Contains(Password, StringComparison.OrdinalIgnoreCase));
        if (Expected is null)
        {
            Assert.Contains(messages, message => message.Contains(reportedName, StringComparison.Ordinal));
            return;
        }

        Assert.Empty(messages);
        Assert.Equal(Expected, actual);
    }
}
