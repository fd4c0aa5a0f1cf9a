namespace RedisLocking.Scripting;

/// <summary>Decides whether a call continues after its deadline. A retry wouldn't help if every reply takes longer than that to get a thread.</summary>
internal interface IDeadlineExtender
{
    /// <summary>Returns the new deadline, or null if the call must fail.</summary>
    /// <param name="originalDeadline">The deadline of the call before its first extension.</param>
    TimeSpan? ExtendDeadline(TimeSpan originalDeadline);
}
