namespace RedisLocking.Core.Text;

/// <summary>Determines the options name for a keyed registration.</summary>
internal static class OptionsName
{
    /// <summary>
    /// Returns the options name for a service key. If the key isn't a string, the name includes its type, to distinguish keys that have the
    /// same string representation.
    /// </summary>
    public static string FromKey(object key) => key as string ?? $"{key.GetType()}:{key}";
}
