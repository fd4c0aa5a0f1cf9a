using RedisLocking.FaultTests.Campaigns.Servers;
using RedisLocking.TestSupport;

namespace RedisLocking.FaultTests.Campaigns;

/// <summary>Samples the number of keys, clients, and channels in Redis between faults.</summary>
internal sealed class ServerStatistics(CampaignServers servers)
{
    private readonly List<(int Keys, int Clients, int Channels)> _samples = [];

    /// <summary>Gets the highest number of <c>DELEX</c> and <c>DELIFEQ</c> calls seen on one server. A restart resets a server's count.</summary>
    public long NativeDeletes { get; private set; }

    public async Task SampleAsync()
    {
        var clients = 0;
        foreach (var primary in await servers.GetPrimariesAsync())
        {
            clients += (await primary.QueryAsync("CLIENT", "LIST")).Text!.Count(item => item == '\n');
            NativeDeletes = Math.Max(NativeDeletes, CommandStatistics.NativeDeletes((await primary.QueryAsync("INFO", "commandstats")).Text!));
        }

        _samples.Add(((await servers.KeysAsync()).Count, clients, (await servers.ChannelsAsync()).Count));
    }

    public override string ToString() =>
        _samples.Count == 0
            ? "no figures"
            : $"keys {Range(item => item.Keys)}, clients {Range(item => item.Clients)}, channels {Range(item => item.Channels)}, {NativeDeletes} native deletes";

    private string Range(Func<(int Keys, int Clients, int Channels), int> selector) => $"{_samples.Min(selector)} to {_samples.Max(selector)}";
}
