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
            var clientList = await primary.QueryAsync("CLIENT", "LIST");
            clients += clientList.Text!.Count(character => character == '\n');
            var statistics = await primary.QueryAsync("INFO", "commandstats");
            NativeDeletes = Math.Max(NativeDeletes, CommandStatistics.CountNativeDeletes(statistics.Text!));
        }

        var keys = await servers.GetKeysAsync();
        var channels = await servers.GetChannelsAsync();
        _samples.Add((keys.Count, clients, channels.Count));
    }

    public override string ToString()
    {
        if (_samples.Count == 0)
            return "no samples";

        return $"keys {FormatRange(item => item.Keys)}, clients {FormatRange(item => item.Clients)}, channels {FormatRange(item => item.Channels)}, "
            + $"{NativeDeletes} native deletes";
    }

    private string FormatRange(Func<(int Keys, int Clients, int Channels), int> selector) => $"{_samples.Min(selector)} to {_samples.Max(selector)}";
}
