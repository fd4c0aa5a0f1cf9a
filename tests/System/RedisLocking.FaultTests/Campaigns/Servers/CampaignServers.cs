using RedisLocking.FaultTests.Campaigns.Faults;
using RedisLocking.FaultTests.Campaigns.Workers;
using RedisLocking.TestSupport;

namespace RedisLocking.FaultTests.Campaigns.Servers;

/// <summary>Represents the Redis topology of a campaign.</summary>
internal abstract class CampaignServers : IAsyncDisposable
{
    /// <summary>Gets all servers that store data, including replicas.</summary>
    public abstract IReadOnlyList<RedisServer> All { get; }

    /// <summary>Gets the faults that apply to this topology.</summary>
    public abstract IReadOnlyList<CampaignFault> Faults { get; }

    /// <summary>Gets a value indicating whether a server that has lost its data grants no locks for one lease TTL.</summary>
    public virtual bool HasRestartHoldOff => false;

    /// <summary>Returns how far a fencing token counter can be ahead of its server's clock. The scripts keep it within about 2.5 ms.</summary>
    public virtual TimeSpan GetMaxTokenLead(TimeSpan holdOff) => TimeSpan.FromMilliseconds(10);

    /// <summary>Creates the connection settings and proxies for a new worker.</summary>
    public abstract WorkerAccess Connect();

    /// <summary>Returns the current primaries.</summary>
    public abstract Task<IReadOnlyList<RedisServer>> GetPrimariesAsync();

    /// <summary>Returns the primary that is responsible for a key.</summary>
    public abstract Task<RedisServer> GetPrimaryAsync(string key);

    public abstract ValueTask DisposeAsync();

    /// <summary>Returns all current keys.</summary>
    public async Task<IReadOnlyList<string>> GetKeysAsync()
    {
        var keys = new List<string>();
        foreach (var primary in await GetPrimariesAsync())
        {
            var reply = await primary.QueryAsync("KEYS", "*");
            keys.AddRange(reply.Texts.Select(key => key!));
        }

        return keys;
    }

    /// <summary>Returns the names of the locks that are currently held in Redis.</summary>
    public async Task<IEnumerable<string>> GetLockNamesAsync()
    {
        // A lock's key is "locks:{name}". Keys with a suffix, such as "locks:{name}:queue", are skipped.
        var keys = await GetKeysAsync();
        return keys
            .Distinct()
            .Select(key => key.Split('{', '}'))
            .Where(parts => parts is ["locks:", _, ""])
            .Select(parts => parts[1]);
    }

    /// <summary>Returns the lock channels that have subscribers.</summary>
    public async Task<IReadOnlyList<string>> GetChannelsAsync()
    {
        var channels = new List<string>();
        foreach (var server in All.Where(server => server.IsRunning))
        {
            var reply = await server.QueryAsync("PUBSUB", "CHANNELS", "locks:*");
            channels.AddRange(reply.Texts.Select(channel => channel!));
        }

        return channels;
    }
}
