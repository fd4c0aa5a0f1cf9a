using System.Diagnostics.Metrics;
using System.Reflection;
using RedisLocking.Core.Locks;
using RedisLocking.Scripting;
using RedisLocking.Simulation.Tests.World;

namespace RedisLocking.Simulation.Tests.Promises;

/// <summary>When all workers are done, no lock is stuck, and free names cost nothing.</summary>
internal static class Leftovers
{
    private static readonly Dictionary<Type, FieldInfo[]> Fields = [];

    /// <summary>Called when the last late packet has arrived and was swept. A long TTL has not passed yet.</summary>
    public static void CheckRedis(Run run)
    {
        foreach (var id in run.Servers.SelectMany(server => History.IdsIn(server, key: null)))
        {
            // A provider that closes cannot wait for a Redis that does not answer.
            var hasTriedAll = run.ProcessOf(id) is { HasEnded: false } || run.Scenario.HasNoFaultBut(Fault.Close);

            // The lock of a session that is over counts as free.
            var isOrphan = id.Split('@') is [_, var session] && run.Servers[0].Keys[$"locks:session:{session}"] is null;
            if (hasTriedAll && !isOrphan && !LeaseIdText.IsReleased(id) && !run.History.MayStay(id))
                throw new BrokenPromiseException($"no lock is stuck: Redis still has {id}");
        }
    }

    /// <summary>Called when all sweeps have ended. Searches all objects that a provider can reach for the name of a lock, or a lease id.</summary>
    public static void CheckMemory(Run run)
    {
        foreach (var process in run.Processes.Where(process => !process.HasEnded))
        {
            if (Find(process.Locks, new HashSet<object>(ReferenceEqualityComparer.Instance)) is { } path)
                throw new BrokenPromiseException($"nothing is left in memory: {process.Name} still has {path}");
        }
    }

    private static string? Find(object? value, HashSet<object> seen)
    {
        if (value is string text)
            return text.Contains("order:", StringComparison.Ordinal)
                || (text.StartsWith("v1/", StringComparison.Ordinal) && text[^1] != '/') ? $"'{text}'" : null;
        if (value is null || IsOutside(value) || !seen.Add(value))
            return null;

        var inner = value is Array array
            ? array.GetType().GetElementType()!.IsPrimitive ? [] : array.Cast<object?>()
            : FieldsOf(value.GetType()).Select(field => field.GetValue(value));
        return inner.Select(one => Find(one, seen)).FirstOrDefault(path => path is not null) is { } found ? $"{value.GetType().Name} > {found}" : null;
    }

    // A few batches are kept for later calls, with their last arguments.
    private static bool IsOutside(object value) =>
        value is ScriptBatch or RedisScript or Instrument or Meter or MemberInfo or DispatchProxy or Pointer
            || value.GetType().Assembly == typeof(Run).Assembly;

    private static FieldInfo[] FieldsOf(Type type)
    {
        const BindingFlags Own = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;
        if (Fields.TryGetValue(type, out var known))
            return known;
        var own = type.GetFields(Own).Where(field => field.FieldType is { IsPrimitive: false, IsEnum: false });
        return Fields[type] = [.. own, .. type.BaseType is { } inherited ? FieldsOf(inherited) : []];
    }
}
