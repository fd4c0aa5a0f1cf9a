namespace RedisLocking.Optimistic;

/// <summary>Defines the limits of a versioned store. Requests that exceed them are rejected before they are sent.</summary>
public static class StoreLimits
{
    /// <summary>The maximum length of a key or name: 1,024 bytes of UTF-8.</summary>
    public const int MaxKeyBytes = 1024;

    /// <summary>The maximum size of a value as JSON: 1 MB (1,048,576 bytes).</summary>
    public const int MaxValueBytes = 1024 * 1024;

    /// <summary>
    /// The maximum number of operations that a transaction can execute, and its maximum number of comparisons: 1,000 each, including nested
    /// transactions.
    /// </summary>
    public const int MaxOperations = 1000;

    /// <summary>The maximum nesting depth of transactions: 16 levels, including the outermost.</summary>
    public const int MaxDepth = 16;

    /// <summary>The largest version, revision or sequence number: 2^53 − 1. JSON and Lua represent numbers up to it exactly.</summary>
    public const long MaxNumber = (1L << 53) - 1;
}
