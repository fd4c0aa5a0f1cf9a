namespace RedisLocking.Core.Locks;

/// <summary>Specifies what happens if another caller holds the lock.</summary>
internal enum OnConflict : byte
{
    ReturnNull,
    Throw,
}
