namespace RedisLocking.Core.Locks.Idempotency;

/// <summary>Represents the <see cref="IAnswerStore"/> of one test. Tests that share a database can use the same idempotency keys.</summary>
internal interface ITestResponseStore
{
    /// <summary>Gets the text that distinguishes the names of this test's commit marks.</summary>
    string MarkSuffix { get; }
}
