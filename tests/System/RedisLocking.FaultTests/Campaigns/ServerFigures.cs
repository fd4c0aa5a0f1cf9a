using RedisLocking.FaultTests.Campaigns.Servers;
using RedisLocking.TestSupport;

namespace RedisLocking.FaultTests.Campaigns;

/// <summary>Samples the number of keys, clients, and channels in Redis between faults.</summary>
internal sealed class ServerFigures(CampaignServers servers)
{
    private readonly List<(int Keys, int Clients, int Channels)> _taken = [];

    /// <summary>Gets the highest number of <c>DELEX</c> and <c>DELIFEQ</c> calls seen on one server. A restart resets a server's count.</summary>
    public long NativeDeletes { get; private set; }

    public async Task TakeAsync()
    {
        var clients = 0;
        foreach (var primary in await servers.PrimariesAsync())
        {
            clients += (await primary.AskAsync("CLIENT", "LIST")).Text!.Count(one => one == '\n');
            NativeDeletes = Math.Max(NativeDeletes, CommandStatistics.NativeDeletes((await primary.AskAsync("INFO", "commandstats")).Text!));
        }

        _taken.Add(((await servers.KeysAsync()).Count, clients, (await servers.ChannelsAsync()).Count));
    }

    public override string ToString() =>
        _taken.Count == 0
            ? "no figures"
            : $"keys {Range(one => one.Keys)}, clients {Range(one => one.Clients)}, channels {Range(one => one.Channels)}, {NativeDeletes} native deletes";

    private string Range(Func<(int Keys, int Clients, int Channels), int> figure) => $"{_taken.Min(figure)} to {_taken.Max(figure)}";
}
