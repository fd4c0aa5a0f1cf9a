using System.Text;
using RedisLocking.Core.Locks;
using StackExchange.Redis;

namespace RedisLocking.Scripting;

/// <summary>The keys of one lock. They are created when they are needed, because a refusal inside the process needs none.</summary>
internal sealed class LockKeys(KeySpace keySpace, LockName name)
{
    /// <summary>The end of the key of a queue.</summary>
    public const string QueueSuffix = ":queue";

    private static readonly RedisKey QueueEnd = Encoding.UTF8.GetBytes(QueueSuffix);
    private static readonly RedisKey AnswerEnd = ":answer"u8.ToArray();

    private byte[]? _lock;

    public LockName Name => name;

    /// <summary>Whether metrics and traces include this lock. They leave out that of the health check.</summary>
    public bool IsMeasured => name != HealthCheckLock.Name;

    public string Lock
    {
        get => Encoding.UTF8.GetString(LockBytes);
        init => _lock = Encoding.UTF8.GetBytes(value);
    }

    /// <summary>Same as <see cref="Lock"/>, without creating a string.</summary>
    public byte[] LockBytes => _lock ??= keySpace.LockKey(name);

    /// <summary>The waiters.</summary>
    public string Queue => Lock + QueueSuffix;

    /// <summary>Same as <see cref="Queue"/>, without creating a string. The client joins the two parts when it sends them.</summary>
    public RedisKey QueueBytes => QueueEnd.Prepend(LockBytes);

    /// <summary>The value of an election's leader.</summary>
    public string Leader => Lock + ":leader";

    /// <summary>The answer of a request with an idempotency key, whose lock this is.</summary>
    public RedisKey Answer => AnswerEnd.Prepend(LockBytes);

    /// <summary>The channel that tells the observers of an election to read the leader again.</summary>
    public string LeaderChannel => keySpace.LeaderChannels + Lock;

    /// <summary>The trace of the holder. Only if spans are recorded.</summary>
    public string Trace => Lock + ":trace";
}
