namespace RedisLocking.Core.Locks;

/// <summary>What a caller gets if another caller holds the lock.</summary>
internal enum OnConflict : byte
{
    ReturnNull,
    Throw,
}
