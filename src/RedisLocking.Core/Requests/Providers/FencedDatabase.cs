namespace RedisLocking.Core.Requests.Providers;

/// <summary>A marker service that indicates that the application's database records fencing tokens.</summary>
internal sealed class FencedDatabase
{
    /// <summary>Gets or sets a value indicating whether an idempotent endpoint also stores its commit marks there.</summary>
    public bool StoresCommitMarks { get; set; }
}
