using System.Globalization;

namespace RedisLocking.TestSupport;

/// <summary>Represents the migration of a hash slot from one primary to another.</summary>
public sealed class SlotMigration
{
    private const string BatchSize = "100";
    private const string TimeoutMilliseconds = "10000";

    private readonly string _slot;
    private readonly RedisServer _from;
    private readonly RedisServer _to;
    private readonly string _toId;

    internal SlotMigration(int slot, RedisServer from, RedisServer to, string toId)
    {
        _slot = slot.ToString(CultureInfo.InvariantCulture);
        _from = from;
        _to = to;
        _toId = toId;
    }

    /// <summary>Moves all keys that are in the slot. New keys are created on the destination node.</summary>
    public async Task MoveKeysAsync()
    {
        while (await _from.CliAsync("CLUSTER", "GETKEYSINSLOT", _slot, BatchSize) is { Items.Count: > 0 } keys)
            await MoveAsync([.. keys.Texts.Select(key => key!)]);
    }

    /// <summary>Moves only the specified keys. A script that uses both moved and unmoved keys receives TRYAGAIN.</summary>
    public async Task MoveAsync(params string[] keys)
    {
        var port = _to.Port.ToString(CultureInfo.InvariantCulture);
        await _from.CliAsync(["MIGRATE", "127.0.0.1", port, "", "0", TimeoutMilliseconds, "KEYS", .. keys]);
    }

    /// <summary>Assigns the slot to the destination node, which notifies the other nodes. All keys must be moved first.</summary>
    public async Task FinishAsync()
    {
        await _to.CliAsync("CLUSTER", "SETSLOT", _slot, "NODE", _toId);
        await _from.CliAsync("CLUSTER", "SETSLOT", _slot, "NODE", _toId);
    }
}
