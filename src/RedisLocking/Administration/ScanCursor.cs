using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text.RegularExpressions;

namespace RedisLocking.Administration;

/// <summary>
/// Represents the position of a scan across all servers. A hash slot is complete when a single server process has scanned all of its keys while it
/// owned the entire slot. A slot that was migrated, or whose server was replaced, is therefore scanned again on its current server.
/// </summary>
/// <param name="Pending">The slots that aren't complete yet.</param>
/// <param name="Server">
/// The server that is being scanned, with the pending slots that it has owned since its scan started. Null between two servers.
/// </param>
/// <param name="Position">The SCAN cursor on that server.</param>
/// <param name="Setbacks">The number of consecutive server scans that had to be discarded.</param>
internal sealed partial record ScanCursor(SlotSet Pending, ServerState? Server = null, string Position = ScanCursor.Start, int Setbacks = 0)
{
    /// <summary>The SCAN cursor that indicates both the start and the end of a scan.</summary>
    public const string Start = "0";

    // The legacy format can't store the server's run ID. If a caller passes back the same string instance, this table still provides it.
    private static readonly ConditionalWeakTable<string, ScanCursor> OfFormerTexts = [];

    public static ScanCursor First { get; } = new(SlotSet.All);

    /// <summary>Gets a slot that identifies the server to scan next.</summary>
    public int NextSlot => (Server?.Slots ?? Pending).Middle;

    /// <summary>Parses a cursor in the current or the legacy format.</summary>
    /// <exception cref="ArgumentException">The string isn't a cursor from a previous page.</exception>
    public static ScanCursor Parse(string cursor)
    {
        if (OfFormerTexts.TryGetValue(cursor, out var known))
            return known;

        return TryParse(cursor.Split('~')) ?? TryParseFormer(cursor) ?? throw new ArgumentException(
            "This cursor does not come from a page of locks. Pass the Next of the previous page without changes.", nameof(cursor));
    }

    /// <summary>Returns the cursor for scanning the specified server, or null if that server has none of the pending slots.</summary>
    public ScanCursor? Before(ServerState now)
    {
        if (Kept(now) is { } kept)
            return this with { Server = kept };
        var slots = Pending.Intersect(now.Slots);
        return slots.IsEmpty ? null : new ScanCursor(Pending, now with { Slots = slots }, Start, Server is null ? Setbacks : Setbacks + 1);
    }

    /// <summary>Returns the cursor after a scan has reached <paramref name="position"/>. The server's state must be read after the last step.</summary>
    public ScanCursor After(string position, ServerState now)
    {
        if (Kept(now) is not { } kept)
            return new ScanCursor(Pending, Setbacks: Setbacks + 1);
        return position == Start ? new ScanCursor(Pending.Except(kept.Slots)) : this with { Server = kept, Position = position };
    }

    /// <summary>
    /// Formats the cursor in the legacy format, for a server without hash slots. Previous versions can parse it, which matters because a load
    /// balancer can route the next page request to them.
    /// </summary>
    public string ToFormerText()
    {
        var text = $"{ServerState.OnlyNode}.{Position}";
        OfFormerTexts.Add(text, this);
        return text;
    }

    public override string ToString() => Server is { } server
        ? string.Create(CultureInfo.InvariantCulture, $"{Setbacks}~{Pending}~{server.Slots}~{server.Node}~{server.Run.Witness}~{server.Run.Id}~{Position}")
        : string.Create(CultureInfo.InvariantCulture, $"{Setbacks}~{Pending}");

    private static ScanCursor? TryParse(string[] parts)
    {
        if (parts.Length < 2 || !int.TryParse(parts[0], NumberStyles.None, CultureInfo.InvariantCulture, out var setbacks))
            return null;
        if (SlotSet.TryParse(parts[1]) is not { IsEmpty: false } pending)
            return null;
        return parts[2..] switch
        {
            [] => new ScanCursor(pending, Setbacks: setbacks),
            [var text, var node, var witness, var id, var position] when SlotSet.TryParse(text) is { IsEmpty: false } slots && IsPosition(position) =>
                new ScanCursor(pending, new ServerState(node, slots, new ServerRun(witness, id)), position, setbacks),
            _ => null,
        };
    }

    // The legacy format contains the node and the position. For a Cluster, that doesn't identify the completed slots, so the scan restarts.
    private static ScanCursor? TryParseFormer(string cursor)
    {
        var match = FormerCursor().Match(cursor);
        var position = match.Groups["position"].Value;
        if (!match.Success || !IsPosition(position))
            return null;
        if (!cursor.StartsWith('-'))
            return First;
        return First with { Server = new ServerState(ServerState.OnlyNode, SlotSet.All, ServerRun.Unknown), Position = position };
    }

    private static bool IsPosition(string text) => ulong.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out _);

    /// <summary>Returns the server with the slots that it still owns, or null if <see cref="Position"/> is no longer valid on it.</summary>
    private ServerState? Kept(ServerState now)
    {
        if (Server is not { } before || before.Node != now.Node || !before.Run.MayBe(now.Run))
            return null;

        var slots = before.Slots.Intersect(now.Slots);
        return slots.IsEmpty ? null : now with { Slots = slots };
    }

    [GeneratedRegex(@"^(-|[^.~\s]{40})\.(?<position>[0-9]+)\z", RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex FormerCursor();
}
