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
        var rows = info.Split("\r\n")
            .Where(line => line.StartsWith(RowStart, StringComparison.Ordinal))
            .Select(ParseRow)
            .ToArray();
        var countedRows = rows.Where(row => !NotCounted.Contains(row.Command));
        var scriptRows = rows.Where(row => ScriptCalls.Contains(row.Command)).ToArray();
        return new ServerCommands(countedRows.Sum(row => row.Calls), scriptRows.Sum(row => row.Calls), scriptRows.Sum(row => row.Microseconds));
    }

    public ServerCommands Since(ServerCommands earlier) => new(All - earlier.All, Scripts - earlier.Scripts, ScriptMicroseconds - earlier.ScriptMicroseconds);

    // A row has the form "cmdstat_get:calls=12,usec=345,…".
    private static (string Command, long Calls, long Microseconds) ParseRow(string row)
    {
        var colon = row.IndexOf(':');
        var command = row[RowStart.Length..colon];
        var fields = row[(colon + 1)..].Split(',')
            .Select(field => field.Split('='))
            .ToDictionary(nameAndValue => nameAndValue[0], nameAndValue => nameAndValue[1]);
        return (command, ParseField("calls"), ParseField("usec"));

        long ParseField(string name) => long.Parse(fields[name], CultureInfo.InvariantCulture);
    }
}
