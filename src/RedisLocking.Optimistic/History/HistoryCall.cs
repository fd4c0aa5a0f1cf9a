using System.Reflection;
using RedisLocking.Optimistic.Calls;
using RedisLocking.Optimistic.Keys;
using RedisLocking.Scripting;

namespace RedisLocking.Optimistic.History;

/// <summary>A call of one of the scripts of the history.</summary>
internal sealed class HistoryCall(CallKind kind, IReadOnlyList<StoreKey> keys, PartWriter part) : StoreCall(kind, keys[0].Name)
{
    public static readonly CallKind Manages = KindOf(writes: true, "History/manage.lua");

    public static readonly CallKind ReadsRevision = KindOf(writes: false, "History/manage.lua");

    public static readonly CallKind ReadsStates = KindOf(writes: false, "History/read.lua");

    public static readonly CallKind FindsChanges = KindOf(writes: false, "History/known.lua");

    public static readonly CallKind ReadsChanges = KindOf(writes: false, "History/changes.lua");

    public override IReadOnlyList<StoreKey> Keys => keys;

    public override byte[] Arguments { get; } = part.ToArray();

    private static CallKind KindOf(bool writes, string file) =>
        new(RedisScript.LoadFrom(Assembly.GetExecutingAssembly(), file), hasRevision: true, writes, maxCalls: 1);
}
