using RedisLocking.TestSupport;

namespace RedisLocking.FaultTests.Campaigns.Faults;

/// <summary>Publishes messages to a paused worker until its output buffer overflows and the server closes its subscription.</summary>
internal sealed class FullOutputBuffer : CampaignFault
{
    private const int MaxMessages = 100;

    private static readonly string Message = new('x', 256 * 1024);

    public override string Name => "full output buffer";

    public override bool StallsProcess => true;

    public override async Task<string> InjectAsync(CampaignEnvironment environment, Random random)
    {
        var worker = environment.Workers[random.Next(environment.Workers.Count)];
        worker.Pause();
        try
        {
            foreach (var primary in await environment.Servers.GetPrimariesAsync())
                await FillAsync(primary);
        }
        finally
        {
            worker.Resume();
        }

        return worker.Name;
    }

    private static async Task FillAsync(RedisServer server)
    {
        await using var connection = await server.ConnectAsync();
        await connection.SendAsync("CONFIG", "SET", "client-output-buffer-limit", "pubsub 512kb 512kb 1");
        var channels = (await connection.SendAsync("PUBSUB", "CHANNELS", "locks:wake:*")).Texts;
        var hasLostSubscriber = false;
        for (var sent = 0; !hasLostSubscriber && sent < MaxMessages; sent++)
        {
            foreach (var channel in channels)
            {
                var receivers = await connection.SendAsync("PUBLISH", channel!, Message);
                hasLostSubscriber |= receivers.Number == 0;
            }
        }

        // Restore the default limit.
        await connection.SendAsync("CONFIG", "SET", "client-output-buffer-limit", "pubsub 32mb 8mb 60");
    }
}
