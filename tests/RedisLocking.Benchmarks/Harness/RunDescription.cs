using System.Diagnostics;
using System.Reflection;
using System.Runtime.InteropServices;
using Medallion.Threading.Redis;
using Microsoft.EntityFrameworkCore;
using RedLockNet.SERedis;
using StackExchange.Redis;

namespace RedisLocking.Benchmarks.Harness;

/// <summary>Describes the hardware, software versions and latency of a run.</summary>
internal static class RunDescription
{
    public static async Task<string> ReadAsync(BenchmarkRun run)
    {
        await using var redis = await run.ConnectAsync();
        var server = await redis.ReadInfoAsync("server");
        var etcdVersion = await EtcdServer.TryReadVersionAsync(run.Stop);
        var etcd = etcdVersion is null ? "" : $", etcd {etcdVersion}";
        var pingTime = await PingAsync(run, run.Endpoint, callers: 1);
        var networkLatency = await DescribeNetworkLatencyAsync(run);
        return string.Join(
            ' ',
            $"{Environment.ProcessorCount} × {GetProcessorName()}, {RuntimeInformation.OSDescription}, {RuntimeInformation.FrameworkDescription}.",
            server.TryGetValue("valkey_version", out var valkey) ? $"Valkey {valkey}," : $"Redis {server["redis_version"]},",
            $"{DescribePackage<ConnectionMultiplexer>("StackExchange.Redis")},",
            $"{DescribePackage<DbContext>("EF Core")},",
            $"{DescribePackage<IdempotentAPI.Core.Idempotency>("IdempotentAPI")},",
            $"{DescribePackage<RedisDistributedLock>("DistributedLock.Redis")}, {DescribePackage<RedLockFactory>("RedLock.net")}{etcd}.",
            $"Rounds: {run.Options.Rounds}, {(run.Options.Quick ? "too short for figures" : "after the warm-up")}.",
            $"A `PING` takes {pingTime:0.00} ms{networkLatency}.");
    }

    private static async Task<string> DescribeNetworkLatencyAsync(BenchmarkRun run)
    {
        if (run.Network is null)
            return "";

        var singleCallerTime = await PingAsync(run, run.Network.Endpoint, callers: 1);
        var concurrentCallerTime = await PingAsync(run, run.Network.Endpoint, callers: 64);
        return $"; with the network {singleCallerTime:0.00} ms, and {concurrentCallerTime:0.00} ms for each of 64 concurrent callers";
    }

    // Returns the median PING time in milliseconds.
    private static async Task<double> PingAsync(BenchmarkRun run, string endpoint, int callers)
    {
        const int pingsEach = 300;
        await using var redis = await RedisClient.OpenAsync(endpoint);
        var times = await Task.WhenAll(Enumerable.Range(0, callers).Select(async _ =>
        {
            var samples = new List<double>();
            while (samples.Count < pingsEach)
            {
                var sentAt = Stopwatch.GetTimestamp();
                await redis.Database.PingAsync().WaitAsync(run.Stop);
                samples.Add(Stopwatch.GetElapsedTime(sentAt).TotalMilliseconds);
            }

            return samples;
        }));
        return times.SelectMany(samples => samples).Median();
    }

    private static string GetProcessorName()
    {
        const string cpuInfo = "/proc/cpuinfo";
        var model = File.Exists(cpuInfo) ? File.ReadLines(cpuInfo).FirstOrDefault(line => line.StartsWith("model name", StringComparison.Ordinal)) : null;
        if (model is null)
            return RuntimeInformation.ProcessArchitecture.ToString();

        // The line has the form "model name : AMD EPYC 7763".
        return model[(model.IndexOf(':') + 1)..].Trim();
    }

    // The informational version is the package version followed by "+" and the commit.
    private static string DescribePackage<T>(string name) =>
        $"{name} {typeof(T).Assembly.GetCustomAttribute<AssemblyInformationalVersionAttribute>()?.InformationalVersion.Split('+')[0]}";
}
