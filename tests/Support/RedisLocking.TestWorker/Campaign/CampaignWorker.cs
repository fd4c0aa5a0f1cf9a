using Microsoft.Extensions.Logging;
using StackExchange.Redis;

namespace RedisLocking.TestWorker.Campaign;

/// <summary>A process of a fault campaign: says ready, takes locks until it reads "stop", ends what it began, and ends. Meanwhile it runs <see cref="Commands"/>.</summary>
internal static class CampaignWorker
{
    private static readonly TimeSpan BetweenFigures = TimeSpan.FromSeconds(1);

    public static async Task RunAsync(CampaignOptions options)
    {
        var log = new EventLog(Console.Out);
        using var stop = new CancellationTokenSource();
        using var application = new ApplicationCode();
        try
        {
            using var registers = await ConnectionMultiplexer.ConnectAsync(options.Register);
            using var connection = options.Trusted is { } hash ? await ConnectAsync(options.ConnectionString, hash) : null;
            var watch = new HolderWatch(log, application);
            await using (var providers = new Providers(() => Open(options, connection, application), log, watch, options))
            {
                await Console.Out.WriteLineAsync("ready");
                var register = new FencedRegister(registers, log);
                CampaignFlow CreateFlow(int number) => new(register, log, watch, new Random(options.Seed + number), options);
                var commands = new Commands(log, watch, application, providers, CreateFlow, options);
                Task[] flows =
                [
                    .. Enumerable.Range(0, options.Flows).Select(flow => Task.Run(() => CreateFlow(flow).RunAsync(providers, stop.Token))),
                    ReportAsync(log, stop.Token),
                ];
                await Task.WhenAny(commands.RunAsync(), Task.WhenAny(flows));
                await stop.CancelAsync();
                await Task.WhenAll(flows);
            }

            log.Figures();
        }
        catch (Exception failure)
        {
            log.Failed(failure);
            throw;
        }
    }

    private static async Task ReportAsync(EventLog log, CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            log.Figures();
            await Task.Delay(BetweenFigures, CancellationToken.None);
        }
    }

    private static ILockProvider Open(CampaignOptions options, IConnectionMultiplexer? connection, ILoggerFactory logs)
    {
        var settings = new RedisLockOptions { ReleaseInBackground = options.ReleasesInBackground };

        // Processes with long and with short turns share the locks.
        if (options.Seed % 2 == 0)
            settings.MaxTurn = TimeSpan.FromMilliseconds(25);

        // Held off for as long as a lease lasts and no longer: what is too short shows.
        if (options.IsHeldOff)
            (settings.RestartHoldOff, settings.Ttl) = (options.Ttl, options.Ttl);
        if (options.IsQuorum)
        {
            settings.Quorum = options.ConnectionString.Split(';');
            return new RedisQuorumLockProvider(settings, loggerFactory: logs);
        }

        (settings.ConnectionString, settings.ReplicaAcks) = (options.ConnectionString, options.ReplicaAcks);
        return connection is null ? new RedisLockProvider(settings, loggerFactory: logs) : new RedisLockProvider(connection, settings, loggerFactory: logs);
    }

    private static async Task<ConnectionMultiplexer> ConnectAsync(string connectionString, string hash)
    {
        var options = ConfigurationOptions.Parse(connectionString);
        options.AbortOnConnectFail = false;
        options.CertificateValidation += (_, shown, _, _) => shown?.GetCertHashString() == hash;
        return await ConnectionMultiplexer.ConnectAsync(options);
    }
}
