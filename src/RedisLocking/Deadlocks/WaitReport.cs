using System.Text.Json;
using System.Text.Json.Nodes;
using RedisLocking.Core.Locks.Deadlocks;

namespace RedisLocking.Deadlocks;

/// <summary>Serializes the long waits of one provider as JSON, in version 1 of the format. Times are in microseconds on the Redis clock.</summary>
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
    public static WaitRecord[] Read(string member)
    {
        if (member.Split(' ', 2) is not [var provider, var json])
            return [];
        try
        {
            var report = JsonElement.Parse(json);
            return report.GetProperty("version").GetInt32() == Version
                ? [.. report.GetProperty("waits").EnumerateArray().Select(wait => Read(provider, report, wait))]
                : [];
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
        ["holds"] = new JsonArray([.. wait.Holds.Select(entry => new JsonObject { ["lock"] = entry.Name.Value, ["token"] = entry.Token })]),
    };

    private static WaitRecord Read(string provider, JsonElement report, JsonElement wait) => new()
    {
        Id = (provider, wait.GetProperty("id").GetInt64()),
        Name = ReadLockName(wait),
        Permits = wait.GetProperty("permits").GetInt32(),
        IsUpgrade = wait.GetProperty("upgrade").GetBoolean(),
        Since = TimeSpan.FromMicroseconds(wait.GetProperty("since").GetInt64()),
        Rule = ReadRule(wait),
        IsPreferredVictim = wait.TryGetProperty("try", out var isTry) && isTry.GetBoolean(),
        Due = wait.TryGetProperty("due", out var due) && due.ValueKind != JsonValueKind.Null ? TimeSpan.FromMicroseconds(due.GetInt64()) : null,
        Owner = wait.GetProperty("owner").GetString(),
        Holds = [.. wait.GetProperty("holds").EnumerateArray().Select(entry => (ReadLockName(entry), entry.GetProperty("token").GetInt64()))],
        Confirmed = TimeSpan.FromMicroseconds(report.GetProperty("confirmed").GetInt64()),
        Machine = report.GetProperty("machine").GetString() ?? "",
        ProcessId = report.GetProperty("pid").GetInt32(),
    };

    // Older library versions don't write or read "quick", "try" and "due".
    private static VictimRule ReadRule(JsonElement wait)
    {
        if (!wait.TryGetProperty("quick", out var quick))
            return VictimRule.Youngest;
        return quick.GetBoolean() ? VictimRule.Quick : VictimRule.Late;
    }

    private static LockName ReadLockName(JsonElement parent) => new(parent.GetProperty("lock").GetString()!);

    private static long ToMicroseconds(TimeSpan time) => time.Ticks / TimeSpan.TicksPerMicrosecond;
}
