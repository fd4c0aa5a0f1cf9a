using System.Globalization;

namespace RedisLocking.Optimistic;

/// <summary>
/// Enforces <see cref="StoreLimits.MaxOperations"/> for the delegate (the body) that is passed to <c>RunAsync</c>. The error messages describe the
/// calls that the application made, instead of the underlying store request.
/// </summary>
internal static class StmLimits
{
    /// <param name="count">The number of distinct keys that the attempt would have read.</param>
    public static void ThrowIfTooManyReads(int count) => ThrowIfExceeded(
        count, "A RunAsync body can read", "Split the work into smaller transactions, or use ListAllAsync if the entries don't need to be consistent.");

    /// <param name="count">The number of distinct keys in one call.</param>
    public static void ThrowIfTooManyKeysInCall(int count) => ThrowIfExceeded(count, "GetManyAsync can read", "Split the keys into multiple calls.");

    /// <param name="count">The number of keys that the attempt would have written.</param>
    public static void ThrowIfTooManyWrites(int count) => ThrowIfExceeded(count, "A RunAsync body can write", "Split the work into smaller transactions.");

    /// <param name="count">The number of keys and leases that the commit checks.</param>
    public static void ThrowIfTooManyChecks(int count) => ThrowIfExceeded(
        count,
        "The commit of a RunAsync body can check",
        "Reads, writes and required leases count toward this limit. Split the work into smaller transactions.");

    private static void ThrowIfExceeded(int count, string subject, string remedy)
    {
        if (count <= StoreLimits.MaxOperations)
            return;
        var problem = string.Create(CultureInfo.InvariantCulture, $"{subject} at most {StoreLimits.MaxOperations:N0} keys, but {count:N0} were requested.");
        throw new ArgumentException($"{problem} Nothing was written. {remedy}");
    }
}
