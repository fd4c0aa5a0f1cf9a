using System.Collections;
using System.Reflection;
using Medallion.Threading;

namespace RedisLocking.Together;

/// <summary>
/// The private state of a handle of DistributedLock.Redis. Its public members show neither the expiry nor the extensions, and
/// a guess would either miss a loss or end a lease that is held.
/// </summary>
/// <param name="Expiry">How long the lock lasts after an extension.</param>
/// <param name="Cadence">The pause between two extensions.</param>
/// <param name="Calls">
/// A live view of the latest call to each server that takes or extends the lock. The library only replaces the values of this
/// dictionary, so another thread can read them. It replaces only calls that have ended.
/// </param>
internal sealed record RedisHandleState(TimeSpan Expiry, TimeSpan Cadence, IReadOnlyCollection<Task<bool>> Calls)
{
    // The names are constants, so that trimming keeps these members.
    private const BindingFlags Private = BindingFlags.Instance | BindingFlags.NonPublic;
    private const string Namespace = "Medallion.Threading.Redis";
    private const string Inner = $"{Namespace}.RedLock.RedLockHandle, DistributedLock.Redis";

    private static readonly FieldInfo?[] InnerFields =
    [
        Type.GetType($"{Namespace}.RedisDistributedLockHandle, DistributedLock.Redis")?.GetField("_innerHandle", Private),
        Type.GetType($"{Namespace}.RedisDistributedReaderWriterLockHandle, DistributedLock.Redis")?.GetField("_innerHandle", Private),
        Type.GetType($"{Namespace}.RedisDistributedSemaphoreHandle, DistributedLock.Redis")?.GetField("_innerHandle", Private),
    ];

    private static readonly FieldInfo? ExpiryField = Type.GetType(Inner)?.GetField("_expiry", Private);
    private static readonly FieldInfo? CadenceField = Type.GetType(Inner)?.GetField("_extensionCadence", Private);
    private static readonly FieldInfo? CallsField = Type.GetType(Inner)?.GetField("_tryAcquireTasks", Private);
    private static readonly PropertyInfo? AsTimeSpan = Type.GetType("Medallion.Threading.Internal.TimeoutValue, DistributedLock.Core")?.GetProperty("TimeSpan");

    public static bool IsOfRedis(IDistributedSynchronizationHandle handle) => handle.GetType().Namespace == Namespace;

    /// <summary>Returns null if this version of the library has other fields.</summary>
    public static RedisHandleState? Read(IDistributedSynchronizationHandle handle)
    {
        var inner = InnerFields.Select(field => Read(field, handle)).FirstOrDefault(value => value is not null);
        return ReadTime(ExpiryField, inner) is { } expiry && ReadTime(CadenceField, inner) is { } cadence
            && Read(CallsField, inner) is IDictionary { Values: IReadOnlyCollection<Task<bool>> { Count: > 0 } calls }
            ? new RedisHandleState(expiry, cadence, calls)
            : null;
    }

    private static object? Read(FieldInfo? field, object? owner) => field?.DeclaringType == owner?.GetType() ? field?.GetValue(owner) : null;

    private static TimeSpan? ReadTime(FieldInfo? field, object? owner) =>
        Read(field, owner) is { } value && value.GetType() == AsTimeSpan?.DeclaringType ? AsTimeSpan.GetValue(value) as TimeSpan? : null;
}
