using System.Globalization;

namespace RedisLocking.Benchmarks.Harness;

/// <summary>
/// Represents counts from INFO commandstats: all commands, including those that scripts run, and the number and duration of script calls.
/// Commands from the harness and the client's heartbeat are excluded.
/// </summary>
internal sealed record ServerCommands(long All, long Scripts, long ScriptMicroseconds)
{
    private const string RowStart = "cmdstat_";

    private static readonly string[] NotCounted = ["info", "select", "ping", "unsubscribe", "config|get", "client|setname"];
    private static readonly string[] ScriptCalls = ["eval", "evalsha", "fcall"];

    public static async Task<ServerCommands> ReadAsync(RedisClient redis)
    {
        var info = (string?)await redis.Database.ExecuteAsync("INFO", "commandstats") ?? "";
        var calls = info.Split("\r\n").Where(line => line.StartsWith(RowStart, StringComparison.Ordinal)).Select(ReadRow).ToArray();
        return new ServerCommands(
            calls.Where(row => !NotCounted.Contains(row.Command)).Sum(row => row.Calls),
            calls.Where(row => ScriptCalls.Contains(row.Command)).Sum(row => row.Calls),
            calls.Where(row => ScriptCalls.Contains(row.Command)).Sum(row => row.Microseconds));
    }

    public ServerCommands Since(ServerCommands earlier) => new(All - earlier.All, Scripts - earlier.Scripts, ScriptMicroseconds - earlier.ScriptMicroseconds);

    // cmdstat_get:calls=12,usec=345,…
    private static (string Command, long Calls, long Microseconds) ReadRow(string row)
    {
        var numbers = row[(row.IndexOf(':') + 1)..].Split(',').Select(field => field.Split('=')).ToDictionary(field => field[0], field => field[1]);
        return (row[RowStart.Length..row.IndexOf(':')], Number("calls"), Number("usec"));

        long Number(string field) => long.Parse(numbers[field], CultureInfo.InvariantCulture);
    }
}
