namespace RedisLocking.FaultTests.Histories;

/// <summary>Specifies the run-specific parameters of the history checks.</summary>
internal sealed record CampaignRules
{
    /// <summary>The name prefix of probe locks, which only one process uses.</summary>
    public const string ProbePrefix = "probe-";

    /// <summary>The name suffix of a probe whose short lease proves that the other probes with the same prefix could have been renewed.</summary>
    public const string WitnessSuffix = "witness";

    /// <summary>Gets the intervals in which documented faults allow overlapping holders. By default, there are none.</summary>
    public IReadOnlyList<FaultWindow> Windows { get; init; } = [];

    /// <summary>Gets how long an acquire attempt can exceed its wait time on a busy machine. The default is 30 seconds.</summary>
    public TimeSpan WaitTolerance { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>Gets how far a fencing token counter can be ahead of its server's clock. The default is zero.</summary>
    public TimeSpan MaxTokenLead { get; init; }

    /// <summary>Gets the keys that remained in Redis after all leases should have been released or expired. By default, there are none.</summary>
    public IReadOnlyList<string> KeysAtEnd { get; init; } = [];

    /// <summary>Gets the provider's key prefix. The default is <c>locks</c>.</summary>
    public string KeyPrefix { get; init; } = "locks";
}
