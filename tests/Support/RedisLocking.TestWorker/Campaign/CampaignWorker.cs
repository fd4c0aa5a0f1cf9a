using Microsoft.Extensions.Logging;
using StackExchange.Redis;

namespace RedisLocking.TestWorker.Campaign;

/// <summary>
/// Runs a fault campaign worker. It prints "ready", and then acquires locks and runs <see cref="Commands"/> until it reads "stop". It finishes
/// pending work before it exits.
/// </summary>
internal static class CampaignWorker
{
    private static readonly TimeSpan ReportInterval = TimeSpan.FromSeconds(1);

    public static async Task RunAsync(CampaignOptions options)
    {
        var log = new EventLog(Console.Out);
        using var stop = new CancellationTokenSource();
        using var application = new ApplicationCode();
        try
        {
            using var registers = await ConnectionMultiplexer.ConnectAsync(options.Register);
            using var connection = options.TrustedCertificateHash is { } hash ? await ConnectAsync(options.ConnectionString, hash) : null;
            var watch = new HolderWatch(log, application);
            await using (var providers = new Providers(() => CreateProvider(options, connection, application), log, watch, options))
            {
                await Console.Out.WriteLineAsync("ready");
                var register = new FencedRegister(registers, log);
                CampaignFlow CreateFlow(int number) => new(register, log, watch, new Random(options.Seed + number), options);
                var commands = new Commands(log, watch, application, providers, CreateFlow, options);
                Task[] flows =
                [
                    .. Enumerable.Range(0, options.Flows).Select(flow => Task.Run(() => CreateFlow(flow).RunAsync(providers, stop.Token))),
                    ReportResourceUsageAsync(log, stop.Token),
                ];

                // A flow completes early only if it fails. Its exception is thrown when all flows are awaited.
                await Task.WhenAny(commands.RunAsync(), Task.WhenAny(flows));
                await stop.CancelAsync();
                await Task.WhenAll(flows);
            }

            log.LogResourceUsage();
        }
        catch (Exception failure)
        {
            log.LogFailure(failure);
            throw;
        }
    }

    private static async Task ReportResourceUsageAsync(EventLog log, CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            log.LogResourceUsage();
            await Task.Delay(ReportInterval, CancellationToken.None);
        }
    }

    private static ILockProvider CreateProvider(CampaignOptions options, IConnectionMultiplexer? connection, ILoggerFactory logs)
    {
        // One in three processes disables AdaptToLatency, so that it has short turns.
        var adaptsToLatency = options.Seed % 3 != 0;
        var settings = new RedisLockOptions { AdaptToLatency = adaptsToLatency, ReleaseInBackground = options.ReleasesInBackground };

        // Set the hold-off to exactly the lease TTL, so that the campaign detects a hold-off that expires too early.
        if (options.IsHeldOff)
        {
            settings.RestartHoldOff = options.Ttl;
            settings.Ttl = options.Ttl;
        }

        if (options.IsQuorum)
        {
            settings.Quorum = options.ConnectionString.Split(';');
            return new RedisQuorumLockProvider(settings, loggerFactory: logs);
        }

        settings.ConnectionString = options.ConnectionString;
        settings.ReplicaAcks = options.ReplicaAcks;
        return connection is null ? new RedisLockProvider(settings, loggerFactory: logs) : new RedisLockProvider(connection, settings, loggerFactory: logs);
    }

    private static async Task<ConnectionMultiplexer> ConnectAsync(string connectionString, string hash)
    {
        var options = ConfigurationOptions.Parse(connectionString);
        options.AbortOnConnectFail = false;
        options.CertificateValidation += (_, certificate, _, _) => certificate?.GetCertHashString() == hash;
        return await ConnectionMultiplexer.ConnectAsync(options);
    }
}
