using System.Reflection;
using System.Text;
using RedisLocking.Optimistic.Calls;
using RedisLocking.Optimistic.Keys;
using RedisLocking.Scripting;

namespace RedisLocking.Optimistic.Listing;

/// <summary>Represents a call of <c>list.lua</c>, which reads one page of the entries in a key range.</summary>
internal sealed class ListCall(RangeRequest request, StoreKeys keys, StoreKey rangeKey) : StoreCall(ListKind, rangeKey.Name)
{
    // The last value of a page can exceed this limit by its own size, so a page contains at most twice this many bytes.
    private const int MaxPageBytes = StoreLimits.MaxValueBytes;

    // Redis serves no other client while a script runs. Processing this many entries takes about 2 ms.
    private const int MaxPageEntries = 250;

    private static readonly CallKind ListKind = new(
        ServerScript.LoadFrom(Assembly.GetExecutingAssembly(), "Listing/list.lua"), hasRevision: true, writes: false, maxCalls: 1);

    public override IReadOnlyList<StoreKey> Keys { get; } = [rangeKey];

    public override byte[] Arguments { get; } = EncodeArguments(request, keys);

    /// <summary>Reads the outcome, which comes before the page.</summary>
    public static ListOutcome ReadOutcome(PartReply reply) => (ListOutcome)reply.ReadNumber();

    /// <summary>Reads the page.</summary>
    public static RangeReply ReadPage(PartReply reply)
    {
        var count = reply.ReadNumber();
        var hasMore = reply.ReadNumber() == 1;
        var entries = new StoredEntry[reply.ReadNumber()];
        for (var index = 0; index < entries.Length; index++)
        {
            var key = reply.ReadString();
            var version = reply.ReadNumber();
            var value = reply.ReadBytes();
            var createRevision = reply.ReadNumber();
            var modifyRevision = reply.ReadNumber();
            entries[index] = new StoredEntry(key, value, version, createRevision, modifyRevision);
        }

        var revision = reply.ReadNumber();
        return new RangeReply(entries, count, hasMore, revision);
    }

    private static byte[] EncodeArguments(RangeRequest request, StoreKeys keys)
    {
        // The index is a sorted set (see Transactions/index.lua) whose members have the form "k<key>" or "g<group>}<key>". The bounds use the
        // syntax of ZRANGEBYLEX: "[" includes the bound, and "(" excludes it. The byte 0xff never occurs in UTF-8, so it sorts after every key
        // that has the prefix. For example, the bounds for the prefix "user:" are "[kuser:" and "(kuser:\xff".
        var memberPrefix = request.Range.GroupName is { } group ? $"g{group}}}" : "k";
        var lowerBound = Encoding.UTF8.GetBytes($"[{memberPrefix}{request.Range.KeyPrefix}");
        byte[] upperBound = request.Range.IsSingle ? lowerBound : [(byte)'(', .. lowerBound.AsSpan(1), 0xff];
        var pageStart = request.After is { } after ? Encoding.UTF8.GetBytes($"({memberPrefix}{after}") : lowerBound;
        var part = new PartWriter();
        part.Add(1); // The number of keys.
        part.Add(lowerBound);
        part.Add(upperBound);
        part.Add(pageStart);
        part.Add(Math.Min(request.Limit, MaxPageEntries));
        part.Add(MaxPageBytes);
        part.Add(keys.Prefix);
        part.Add(keys.Partition ?? "");
        return part.ToArray();
    }
}

/// <summary>Specifies the first number in a reply of <c>list.lua</c>.</summary>
internal enum ListOutcome
{
    /// <summary>The index is not complete.</summary>
    NoIndex,

    /// <summary>The page follows.</summary>
    Page,

    /// <summary>The script first removed expired entries or keys without an entry, so the call must be retried.</summary>
    Retry,
}
