using System.Reflection;
using System.Runtime.InteropServices;
using Medallion.Threading.Redis;
using RedLockNet.SERedis;
using StackExchange.Redis;

namespace RedisLocking.Benchmarks.Harness;

/// <summary>What a run's figures depend on.</summary>
internal static class RunDescription
{
    public static async Task<IReadOnlyList<(string Name, string Value)>> ReadAsync(BenchmarkRun run)
    {
        await using var redis = await run.ConnectAsync();
        var server = (string?)await redis.Database.ExecuteAsync("INFO", "server") ?? "";
        var etcd = await EtcdServer.TryReadVersionAsync(run.Stop) is { } version ? $", etcd {version}" : "";
        return
        [
            ("machine", $"{Environment.ProcessorCount} × {Processor()}"),
            ("system", $"{RuntimeInformation.OSDescription}, {RuntimeInformation.FrameworkDescription}"),
            ("server", Field(server, "valkey_version") is { } valkey ? $"Valkey {valkey}" : $"Redis {Field(server, "redis_version")}"),
            ("client", Package<ConnectionMultiplexer>("StackExchange.Redis")),
            ("peers", $"{Package<RedisDistributedLock>("DistributedLock.Redis")}, {Package<RedLockFactory>("RedLock.net")}{etcd}"),
            ("rounds", $"{run.Options.Rounds}{(run.Options.Quick ? ", too short for figures" : "")}"),
        ];
    }

    private static string Processor()
    {
        const string cpuInfo = "/proc/cpuinfo";
        var model = File.Exists(cpuInfo) ? File.ReadLines(cpuInfo).FirstOrDefault(line => line.StartsWith("model name", StringComparison.Ordinal)) : null;
        return model?[(model.IndexOf(':') + 1)..].Trim() ?? RuntimeInformation.ProcessArchitecture.ToString();
    }

    private static string? Field(string info, string name) =>
        info.Split("\r\n").FirstOrDefault(line => line.StartsWith(name + ":", StringComparison.Ordinal))?[(name.Length + 1)..];

    // The version that a package names is in its assembly's informational one, before the commit.
    private static string Package<T>(string name) =>
        $"{name} {typeof(T).Assembly.GetCustomAttribute<AssemblyInformationalVersionAttribute>()?.InformationalVersion.Split('+')[0]}";
}
