using System.Collections;
using System.Reflection;
using Medallion.Threading;

namespace RedisLocking.Together;

/// <summary>
/// Represents the private state of a DistributedLock.Redis handle. The handle exposes neither its expiry nor its extensions, and an estimate
/// would either miss a loss or report one for a lock that is still held.
/// </summary>
/// <param name="Expiry">The time for which the lock remains valid after an extension.</param>
/// <param name="Cadence">The time between two extensions.</param>
/// <param name="Calls">
/// A live view of the latest acquire or extend call to each Redis server. Another thread can safely read it, because the library only replaces
/// the values of the underlying dictionary. The library replaces a call only after it has completed.
/// </param>
internal sealed record RedisHandleState(TimeSpan Expiry, TimeSpan Cadence, IReadOnlyCollection<Task<bool>> Calls)
{
    private const BindingFlags PrivateInstance = BindingFlags.Instance | BindingFlags.NonPublic;

    // The type names are constants, so that the trimmer preserves the reflected members.
    private const string Namespace = "Medallion.Threading.Redis";
    private const string InnerHandleType = $"{Namespace}.RedLock.RedLockHandle, DistributedLock.Redis";

    private static readonly FieldInfo?[] InnerHandleFields =
    [
        Type.GetType($"{Namespace}.RedisDistributedLockHandle, DistributedLock.Redis")?.GetField("_innerHandle", PrivateInstance),
        Type.GetType($"{Namespace}.RedisDistributedReaderWriterLockHandle, DistributedLock.Redis")?.GetField("_innerHandle", PrivateInstance),
        Type.GetType($"{Namespace}.RedisDistributedSemaphoreHandle, DistributedLock.Redis")?.GetField("_innerHandle", PrivateInstance),
    ];

    private static readonly FieldInfo? ExpiryField = Type.GetType(InnerHandleType)?.GetField("_expiry", PrivateInstance);
    private static readonly FieldInfo? CadenceField = Type.GetType(InnerHandleType)?.GetField("_extensionCadence", PrivateInstance);
    private static readonly FieldInfo? CallsField = Type.GetType(InnerHandleType)?.GetField("_tryAcquireTasks", PrivateInstance);
    private static readonly PropertyInfo? TimeSpanProperty =
        Type.GetType("Medallion.Threading.Internal.TimeoutValue, DistributedLock.Core")?.GetProperty("TimeSpan");

    public static bool IsRedisHandle(IDistributedSynchronizationHandle handle) => handle.GetType().Namespace == Namespace;

    /// <summary>Reads the state of the handle, or returns null if this version of the library doesn't have the expected fields.</summary>
    public static RedisHandleState? Read(IDistributedSynchronizationHandle handle)
    {
        var inner = InnerHandleFields
            .Select(field => ReadField(field, handle))
            .FirstOrDefault(value => value is not null);
        if (ReadTime(ExpiryField, inner) is not { } expiry || ReadTime(CadenceField, inner) is not { } cadence)
            return null;

        var callsByServer = ReadField(CallsField, inner) as IDictionary;
        if (callsByServer?.Values is not IReadOnlyCollection<Task<bool>> { Count: > 0 } calls)
            return null;

        return new RedisHandleState(expiry, cadence, calls);
    }

    // Returns null if the field doesn't exist, or if the owner's type doesn't declare it.
    private static object? ReadField(FieldInfo? field, object? owner) => field?.DeclaringType == owner?.GetType() ? field?.GetValue(owner) : null;

    private static TimeSpan? ReadTime(FieldInfo? field, object? owner)
    {
        var value = ReadField(field, owner);
        if (value is null || TimeSpanProperty is null || value.GetType() != TimeSpanProperty.DeclaringType)
            return null;

        return TimeSpanProperty.GetValue(value) as TimeSpan?;
    }
}
