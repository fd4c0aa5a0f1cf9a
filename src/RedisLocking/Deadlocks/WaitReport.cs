using System.Text.Json;
using System.Text.Json.Nodes;
using RedisLocking.Core.Locks.Deadlocks;

namespace RedisLocking.Deadlocks;

/// <summary>Serializes the long waits of one provider as JSON, in version 1 of the format. Times are in microseconds on the Redis clock.</summary>
/// <remarks>
/// A <em>long wait</em> has lasted long enough to be checked for a deadlock. The <em>victim</em> is the wait that is aborted to break a deadlock, and its
/// <see cref="VictimRule"/> determines when that happens.
/// </remarks>
internal static class WaitReport
{
    private const int Version = 1;

    /// <summary>Serializes a report.</summary>
    /// <param name="waits">One or more waits, which were all confirmed at the same time.</param>
    public static string Write(IReadOnlyList<WaitRecord> waits) => new JsonObject
    {
        ["version"] = Version,
        ["machine"] = waits[0].Machine,
        ["pid"] = waits[0].ProcessId,
        ["confirmed"] = ToMicroseconds(waits[0].Confirmed),
        ["waits"] = new JsonArray([.. waits.Select(Write)]),
    }.ToJsonString();

    /// <summary>Parses a member of the sorted set of reports. Returns no waits if the report is malformed or has a different version.</summary>
    /// <param name="member">The provider's ID, a space and the report, as in <c>a1b2c3 {"version":1,...}</c>.</param>
    public static WaitRecord[] Read(string member)
    {
        if (member.Split(' ', 2) is not [var provider, var json])
            return [];
        try
        {
            var report = JsonElement.Parse(json);
            if (report.GetProperty("version").GetInt32() != Version)
                return [];

            var waits = report.GetProperty("waits").EnumerateArray();
            return [.. waits.Select(wait => Read(provider, report, wait))];
        }
        catch (Exception error) when (error is JsonException or KeyNotFoundException or InvalidOperationException or FormatException or ArgumentException)
        {
            return [];
        }
    }

    private static JsonObject Write(WaitRecord wait) => new()
    {
        ["id"] = wait.Id.Number,
        ["lock"] = wait.Name.Value,
        ["permits"] = wait.Permits,
        ["upgrade"] = wait.IsUpgrade,
        ["since"] = ToMicroseconds(wait.Since),
        ["quick"] = wait.Rule == VictimRule.Quick,
        ["try"] = wait.IsPreferredVictim,
        ["due"] = wait.Due is { } due ? ToMicroseconds(due) : null,
        ["owner"] = wait.Owner,
        ["holds"] = new JsonArray([.. wait.HeldLeases.Select(held => WriteHeldLock(held.Name, held.Token))]),
    };

    private static JsonObject WriteHeldLock(LockName name, long token) => new() { ["lock"] = name.Value, ["token"] = token };

    private static WaitRecord Read(string provider, JsonElement report, JsonElement wait) => new()
    {
        Id = (provider, wait.GetProperty("id").GetInt64()),
        Name = ReadLockName(wait),
        Permits = wait.GetProperty("permits").GetInt32(),
        IsUpgrade = wait.GetProperty("upgrade").GetBoolean(),
        Since = TimeSpan.FromMicroseconds(wait.GetProperty("since").GetInt64()),
        Rule = wait.GetProperty("quick").GetBoolean() ? VictimRule.Quick : VictimRule.Late,
        IsPreferredVictim = wait.GetProperty("try").GetBoolean(),
        Due = ReadDue(wait.GetProperty("due")),
        Owner = wait.GetProperty("owner").GetString(),
        HeldLeases = [.. wait.GetProperty("holds").EnumerateArray().Select(ReadHeldLock)],
        Confirmed = TimeSpan.FromMicroseconds(report.GetProperty("confirmed").GetInt64()),
        Machine = report.GetProperty("machine").GetString() ?? "",
        ProcessId = report.GetProperty("pid").GetInt32(),
    };

    private static TimeSpan? ReadDue(JsonElement due) => due.ValueKind == JsonValueKind.Null ? null : TimeSpan.FromMicroseconds(due.GetInt64());

    private static (LockName Name, long Token) ReadHeldLock(JsonElement held) => (ReadLockName(held), held.GetProperty("token").GetInt64());

    private static LockName ReadLockName(JsonElement parent) => new(parent.GetProperty("lock").GetString()!);

    private static long ToMicroseconds(TimeSpan time) => time.Ticks / TimeSpan.TicksPerMicrosecond;
}
