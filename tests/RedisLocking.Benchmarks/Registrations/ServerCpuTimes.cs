using System.Globalization;
using RedisLocking.Benchmarks.Harness;

namespace RedisLocking.Benchmarks.Registrations;

/// <summary>Represents the CPU time of the servers in microseconds. A time that can't be measured is NaN.</summary>
internal sealed record ServerCpuTimes(double Database, double Redis)
{
    /// <summary>Reads the times that the servers have used since they started.</summary>
    public static async Task<ServerCpuTimes> ReadAsync(RegistrationDatabase database, RedisClient redis)
    {
        var databaseMicroseconds = await database.ReadCpuMicrosecondsAsync();
        var info = await redis.ReadInfoAsync("cpu");
        var redisSeconds = ParseField("used_cpu_sys") + ParseField("used_cpu_user");
        return new ServerCpuTimes(databaseMicroseconds, redisSeconds * TimeSpan.MicrosecondsPerSecond);

        double ParseField(string name) => double.Parse(info[name], CultureInfo.InvariantCulture);
    }

    /// <summary>Returns the table columns for the medians of multiple turns, except for a server that wasn't measured.</summary>
    public static (string Name, double Value)[] GetColumns(IEnumerable<ServerCpuTimes> turns)
    {
        ServerCpuTimes[] times = [.. turns];
        (string Name, double Value)[] columns = [("PostgreSQL µs", times.Median(turn => turn.Database)), ("Redis µs", times.Median(turn => turn.Redis))];
        return [.. columns.Where(column => !double.IsNaN(column.Value))];
    }

    public ServerCpuTimes GetAverageSince(ServerCpuTimes start, double operations) =>
        new((Database - start.Database) / operations, (Redis - start.Redis) / operations);
}
