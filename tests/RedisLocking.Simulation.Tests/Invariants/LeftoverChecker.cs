using System.Diagnostics.Metrics;
using System.Reflection;
using RedisLocking.Core.Locks;
using RedisLocking.Scripting;
using RedisLocking.Simulation.Tests.World;

namespace RedisLocking.Simulation.Tests.Invariants;

/// <summary>Checks that after all workers finish, no lock is stuck and free locks use no memory.</summary>
internal static class LeftoverChecker
{
    private static readonly Dictionary<Type, FieldInfo[]> FieldsByType = [];

    /// <summary>Checks Redis after the last delayed packet has arrived and been swept, but before a long TTL has expired.</summary>
    public static void CheckRedis(Run run)
    {
        foreach (var id in run.Servers.SelectMany(server => History.GetIds(server, key: null)))
        {
            // A closing provider can't wait for an unresponsive Redis server.
            var couldCleanUp = run.GetProcess(id) is { HasExited: false } || run.Scenario.HasNoFaultBut(Fault.Close);

            // The lock of an expired session is considered free. The ID of a session's lease ends with "@" and the key suffix of the session.
            var isOrphan = id.Split('@') is [_, var session] && run.Servers[0].Keys[$"locks:session:{session}"] is null;
            if (couldCleanUp && !isOrphan && !LeaseIdText.IsReleased(id) && !run.History.MayRemain(id))
                throw new InvariantViolationException($"no lock is stuck: Redis still has {id}");
        }
    }

    /// <summary>Searches all objects that are reachable from a provider for a lock name or lease ID. Called after all sweeps have completed.</summary>
    public static void CheckMemory(Run run)
    {
        foreach (var process in run.Processes.Where(process => !process.HasExited))
        {
            if (FindLeftoverPath(process.Locks, new HashSet<object>(ReferenceEqualityComparer.Instance)) is { } path)
                throw new InvariantViolationException($"nothing is left in memory: {process.Name} still has {path}");
        }
    }

    // Returns the chain of types that leads to a lock name or lease ID, such as "Provider > Table > 'order:1'", or null if there is none.
    private static string? FindLeftoverPath(object? value, HashSet<object> seen)
    {
        if (value is string text)
        {
            var isLeaseId = SimulatedLeaseId.HasPrefix(text) && text[^1] != '/'; // A string that ends with a slash is only the start of an ID.
            var hasLockName = text.Contains("order:", StringComparison.Ordinal);
            return isLeaseId || hasLockName ? $"'{text}'" : null;
        }

        if (value is null || IsExcluded(value))
            return null;
        if (!seen.Add(value))
            return null;

        var found = GetChildren(value).Select(child => FindLeftoverPath(child, seen)).FirstOrDefault(path => path is not null);
        return found is null ? null : $"{value.GetType().Name} > {found}";
    }

    private static IEnumerable<object?> GetChildren(object value)
    {
        if (value is not Array array)
            return GetFields(value.GetType()).Select(field => field.GetValue(value));
        return array.GetType().GetElementType()!.IsPrimitive ? [] : array.Cast<object?>();
    }

    // Skip runtime objects and the simulation itself. Also skip batches, because a few are pooled and retain their last arguments.
    private static bool IsExcluded(object value) =>
        value is ScriptBatch or ServerScript or Instrument or Meter or MemberInfo or DispatchProxy or Pointer
            || value.GetType().Assembly == typeof(Run).Assembly;

    private static FieldInfo[] GetFields(Type type)
    {
        const BindingFlags DeclaredInstanceFields = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;
        if (FieldsByType.TryGetValue(type, out var cached))
            return cached;

        var declared = type.GetFields(DeclaredInstanceFields).Where(field => field.FieldType is { IsPrimitive: false, IsEnum: false });
        FieldInfo[] inherited = type.BaseType is { } baseType ? GetFields(baseType) : [];
        FieldInfo[] fields = [.. declared, .. inherited];
        FieldsByType[type] = fields;
        return fields;
    }
}
