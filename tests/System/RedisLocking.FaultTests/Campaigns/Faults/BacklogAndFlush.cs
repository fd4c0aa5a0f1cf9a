using System.Globalization;
using RedisLocking.FaultTests.Histories;
using RedisLocking.TestSupport;

namespace RedisLocking.FaultTests.Campaigns.Faults;

/// <summary>
/// Makes thousands of callers in one worker wait for a few mutexes while the fencing token counters are compared with the clock. Then flushes all
/// data.
/// </summary>
internal sealed class BacklogAndFlush : CampaignFault
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(200);

    private readonly FlushedData _flush = new();

    public override string Name => "backlog and FLUSHALL";

    public override string OverlapReason => _flush.OverlapReason;

    public override bool LosesData => _flush.LosesData;

    public override bool AllowsClosing => false;

    public override async Task<string> InjectAsync(CampaignEnvironment environment, Random random)
    {
        var worker = environment.Workers[random.Next(environment.Workers.Count)];
        var prefix = ProbeLocks.NewPrefix(random);
        await worker.SendAsync($"backlog {prefix}");
        var backlog = ProbeLocks.WaitForReleaseOrRecordStuckAsync(environment, worker, prefix);
        var readings = new List<CounterRead>();
        while (true)
        {
            if (await backlog.CompletesWithinAsync(PollInterval))
                break;

            foreach (var primary in await environment.Servers.GetPrimariesAsync())
                readings.AddRange(await ReadCountersAsync(primary));
        }

        await backlog;
        if (readings.MaxBy(reading => reading.Lead) is { } furthest)
            worker.Record(furthest);
        return await _flush.InjectAsync(environment, random);
    }

    private static async Task<List<CounterRead>> ReadCountersAsync(RedisServer server)
    {
        await using var connection = await server.ConnectAsync();
        var readings = new List<CounterRead>();
        var keys = await connection.SendAsync("KEYS", "locks:token*");

        // A counter is "locks:token" or, in a cluster, "locks:token:{tag}". Other keys with this prefix aren't counters.
        foreach (var key in keys.Texts.Where(key => key is "locks:token" or [.., '}']))
        {
            var counter = await connection.SendAsync("GET", key!);
            var time = await connection.SendAsync("TIME");
            var serverMicroseconds = (ParseInt64(time.Items[0].Text) * 1_000_000) + ParseInt64(time.Items[1].Text);
            var lead = TimeSpan.FromMicroseconds(ParseInt64(counter.Text) - serverMicroseconds);
            readings.Add(new CounterRead(Clock.Now, server.Endpoint, key!, lead));
        }

        return readings;
    }

    private static long ParseInt64(string? text) => long.Parse(text ?? "0", CultureInfo.InvariantCulture);
}
