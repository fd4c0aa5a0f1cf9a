namespace RedisLocking.Core.Locks.Idempotency;

/// <summary>Represents the <see cref="IAnswerStore"/> of one test. Tests that share a database can use the same idempotency keys.</summary>
internal interface ITestResponseStore
{
    /// <summary>Returns the text that distinguishes the commit marks of a starting request from expired marks, and from those of other tests.</summary>
    string GetMarkSuffix(LockName key, TimeSpan keepFor);
}
