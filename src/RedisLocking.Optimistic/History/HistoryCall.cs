using System.Reflection;
using RedisLocking.Optimistic.Calls;
using RedisLocking.Optimistic.Keys;
using RedisLocking.Scripting;

namespace RedisLocking.Optimistic.History;

/// <summary>Represents a call to one of the Lua scripts that read or manage the store's history.</summary>
internal sealed class HistoryCall(CallKind kind, IReadOnlyList<StoreKey> keys, PartWriter part) : StoreCall(kind, keys[0].Name)
{
    public static readonly CallKind ManageKind = new(Load("History/manage.lua"), hasRevision: true, writes: true, maxCalls: 1);

    public static readonly CallKind ReadStatesKind = new(Load("History/read.lua"), hasRevision: true, writes: false, maxCalls: 1);

    public static readonly CallKind ReadChangesKind = new(Load("History/changes.lua"), hasRevision: true, writes: false, maxCalls: 1);

    /// <summary>The kind for reading the current revision. The replies are short, so watches that start together share a script call.</summary>
    public static readonly CallKind ReadRevisionKind = new(ManageKind.Script, hasRevision: true, writes: false);

    /// <summary>
    /// The kind for reads that only validate a position and return no changes. The replies are short, so these reads share a script call.
    /// </summary>
    public static readonly CallKind CheckPositionKind = new(ReadChangesKind.Script, hasRevision: true, writes: false);

    public override IReadOnlyList<StoreKey> Keys => keys;

    public override byte[] Arguments { get; } = part.ToArray();

    private static ServerScript Load(string file) => ServerScript.LoadFrom(Assembly.GetExecutingAssembly(), file);
}
