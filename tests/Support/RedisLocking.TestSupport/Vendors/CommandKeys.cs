using System.Globalization;

namespace RedisLocking.TestSupport;

/// <summary>Identifies the keys of a command and their hash slots. <c>commands.lua</c> does the same inside scripts.</summary>
internal static class CommandKeys
{
    /// <summary>The commands whose arguments are all keys.</summary>
    public static readonly string[] OnlyKeys =
    [
        "DEL", "EXISTS", "MGET", "SDIFF", "SINTER", "SUNION", "RENAME", "RENAMENX", "RPOPLPUSH", "TOUCH", "UNLINK", "WATCH",
    ];

    /// <summary>The commands whose arguments alternate between keys and values.</summary>
    public static readonly string[] KeysAndValues = ["MSET", "MSETNX"];

    /// <summary>The commands that have no keys. For commands in none of these lists, the first argument is the key.</summary>
    public static readonly string[] WithoutKeys =
    [
        "ACL", "AUTH", "CLIENT", "CLUSTER", "COMMAND", "CONFIG", "ECHO", "HELLO", "INFO", "KEYS", "PING", "PUBLISH", "PUBSUB", "SCAN", "SCRIPT",
        "SELECT", "WAIT",
    ];

    public static bool IsScript(string name) => name is "EVAL" or "EVALSHA" or "EVAL_RO" or "EVALSHA_RO";

    /// <summary>Returns the keys of a command. The command name must be uppercase.</summary>
    public static IEnumerable<string> GetKeys(string[] words) => words[0] switch
    {
        var name when IsScript(name) => GetScriptKeys(words),
        var name when OnlyKeys.Contains(name) => words.Skip(1),
        var name when KeysAndValues.Contains(name) => words.Where((_, index) => index % 2 == 1),
        var name when WithoutKeys.Contains(name) => [],
        _ => words.Skip(1).Take(1),
    };

    /// <summary>Returns the hash slot, based on the CRC-16/XMODEM of the hash tag as the Redis Cluster specification defines it.</summary>
    public static int GetSlot(string key)
    {
        var crc = 0;
        foreach (var character in GetHashTag(key))
        {
            crc ^= character << 8;
            for (var bit = 0; bit < 8; bit++)
                crc = ((crc << 1) ^ (crc >= 0x8000 ? 0x1021 : 0)) & 0xFFFF;
        }

        return crc % RedisCluster.Slots;
    }

    /// <summary>Returns the part of a key that is hashed: <c>a</c> for <c>x{a}</c>, or the whole key if it has no nonempty tag.</summary>
    public static string GetHashTag(string key)
    {
        var start = key.IndexOf('{', StringComparison.Ordinal) + 1;
        var end = start == 0 ? 0 : key.IndexOf('}', start);
        return end > start ? key[start..end] : key;
    }

    // The words are EVAL SCRIPT KEY_COUNT, followed by the keys and the arguments.
    private static IEnumerable<string> GetScriptKeys(string[] words)
    {
        var keyCount = int.TryParse(words.ElementAtOrDefault(2), CultureInfo.InvariantCulture, out var parsed) ? parsed : 0;
        return words.Skip(3).Take(keyCount);
    }
}
