namespace RedisLocking.Core.Text;

/// <summary>The name of the options of a keyed registration.</summary>
internal static class OptionsName
{
    /// <summary>The name for a service key. For a key that is not a string, it contains the type, which distinguishes keys with the same text.</summary>
    public static string Of(object key) => key as string ?? $"{key.GetType()}:{key}";
}
