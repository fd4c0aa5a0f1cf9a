namespace RedisLocking.Repository.Tests.Reference;

/// <summary>Splits comments and log messages into sentences.</summary>
internal static class Sentences
{
    /// <summary>Returns the first sentence and the remaining ones. Each part ends with a period, unless it's empty.</summary>
    public static (string First, string Remainder) SplitFirst(string text)
    {
        var parts = text.TrimEnd('.').Split(". ", count: 2);
        var remainder = parts.Length == 2 ? $"{parts[1]}." : "";
        return ($"{parts[0]}.", remainder);
    }
}
