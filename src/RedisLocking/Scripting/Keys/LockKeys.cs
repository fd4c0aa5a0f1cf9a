using System.Text;
using RedisLocking.Core.Locks;
using StackExchange.Redis;

namespace RedisLocking.Scripting;

/// <summary>Provides the Redis keys of one lock. They're created on demand, because a conflict inside the process needs none of them.</summary>
internal sealed class LockKeys(KeySpace keySpace, LockName name)
{
    /// <summary>The suffix of a queue key.</summary>
    public const string QueueSuffix = ":queue";

    private static readonly RedisKey QueueKeySuffix = Encoding.UTF8.GetBytes(QueueSuffix);
    private static readonly RedisKey ResponseKeySuffix = ":answer"u8.ToArray();

    private byte[]? _lock;

    public LockName Name => name;

    /// <summary>Gets a value indicating whether metrics and traces include this lock. They exclude the lock that the health check uses.</summary>
    public bool IsMeasured => name != HealthCheckLock.Name;

    /// <summary>Gets the main key of the lock, such as <c>prefix:{name}</c>.</summary>
    public string Lock
    {
        get => Encoding.UTF8.GetString(LockBytes);
        init => _lock = Encoding.UTF8.GetBytes(value);
    }

    /// <summary>Gets <see cref="Lock"/> as UTF-8 bytes, without allocating a string.</summary>
    public byte[] LockBytes => _lock ??= keySpace.GetLockKey(name);

    /// <summary>Gets the key of the waiter queue.</summary>
    public string Queue => Lock + QueueSuffix;

    /// <summary>Gets <see cref="Queue"/> without allocating a string. The client concatenates the two parts when it sends the key.</summary>
    public RedisKey QueueBytes => QueueKeySuffix.Prepend(LockBytes);

    /// <summary>Gets the key of the value that an election's leader has proclaimed.</summary>
    public string Leader => Lock + ":leader";

    /// <summary>Gets the key of the stored response, if this is the lock of an idempotent request.</summary>
    public RedisKey Response => ResponseKeySuffix.Prepend(LockBytes);

    /// <summary>Gets the channel that notifies the observers of an election to read the leader again.</summary>
    public string LeaderChannel => keySpace.LeaderChannelPrefix + Lock;

    /// <summary>Gets the key of the holder's trace context, which exists only if spans are recorded.</summary>
    public string Trace => Lock + ":trace";
}
