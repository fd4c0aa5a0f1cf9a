namespace RedisLocking.Server.ApiKeys;

/// <summary>Defines the scopes of an API key, which are also the names of the authorization policies.</summary>
internal static class Scopes
{
    /// <summary>Allows acquiring locks, and renewing, reading and releasing leases.</summary>
    public const string Lock = "lock";

    /// <summary>Allows reading locks and events.</summary>
    public const string Read = "read";

    /// <summary>Allows reading and changing values, and taking numbers from sequences.</summary>
    public const string Store = "store";

    /// <summary>Allows reading values and sequences. It's separate from <see cref="Read"/>, so that monitoring locks doesn't expose stored data.</summary>
    public const string StoreRead = "store-read";

    /// <summary>Includes all other scopes, and allows force-releasing locks and enabling, compacting or disabling the change history.</summary>
    public const string Admin = "admin";

    public static readonly string[] All = [Lock, Read, Store, StoreRead, Admin];

    /// <summary>Returns a scope and the scopes that it includes.</summary>
    public static IEnumerable<string> Expand(string scope) => scope switch
    {
        Admin => All,
        Store => [Store, StoreRead],
        _ => [scope],
    };
}
