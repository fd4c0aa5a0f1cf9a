namespace RedisLocking.Diagnostics;

/// <summary>Defines the tag names of all metrics and spans. Only spans include the lock name, because there can be millions of names.</summary>
internal static class LockTags
{
    public const string Kind = "redislocking.lock.kind";
    public const string Result = "redislocking.result";
    public const string Reason = "redislocking.reason";
    public const string Queue = "redislocking.queue";
    public const string Handoff = "redislocking.handoff";
    public const string Operation = "redislocking.operation";
    public const string Name = "redislocking.lock.name";
    public const string LeaseId = "redislocking.lease.id";
    public const string FencingToken = "redislocking.fencing_token";
    public const string ErrorType = "error.type";
    public const string DbSystem = "db.system.name";
}
