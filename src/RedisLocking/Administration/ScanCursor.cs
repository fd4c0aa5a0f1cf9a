using System.Globalization;

namespace RedisLocking.Administration;

/// <summary>
/// Represents the position of a key scan across all servers. The servers are scanned one at a time, and progress is tracked by hash slot. A slot is
/// complete only if one server process owned it from the start to the end of that server's scan. If a slot is migrated or its server is replaced
/// before then, the slot is scanned again on its current server.
/// </summary>
/// <param name="Pending">The slots that aren't complete yet.</param>
/// <param name="Server">
/// The server that is being scanned, with the pending slots that it has owned since its scan started. Null if no server's scan is in progress.
/// </param>
/// <param name="Position">The SCAN cursor on that server.</param>
/// <param name="Restarts">The number of consecutive server scans that had to be discarded.</param>
internal sealed record ScanCursor(SlotSet Pending, ServerState? Server = null, string Position = ScanCursor.Start, int Restarts = 0)
{
    /// <summary>The SCAN cursor that indicates both the start and the end of a scan.</summary>
    public const string Start = "0";

    public static ScanCursor First { get; } = new(SlotSet.All);

    /// <summary>Gets a slot that identifies the server to scan next.</summary>
    public int NextSlot => (Server?.Slots ?? Pending).Median;

    /// <summary>Parses the result of <see cref="ToString"/>.</summary>
    /// <exception cref="ArgumentException">The string isn't a cursor from a previous page.</exception>
    public static ScanCursor Parse(string cursor)
    {
        var parsed = TryParse(cursor);
        if (parsed is null)
        {
            throw new ArgumentException(
                "The cursor is not valid. Pass the unmodified value of the Next property from the previous page of locks.", nameof(cursor));
        }

        return parsed;
    }

    /// <summary>
    /// Returns the cursor to use for the next series of SCAN commands (steps) on a server, or null if that server has none of the pending slots.
    /// </summary>
    public ScanCursor? BeginSteps(ServerState current)
    {
        if (TryContinueOn(current) is { } continued)
            return this with { Server = continued };
        var slots = Pending.Intersect(current.Slots);
        if (slots.IsEmpty)
            return null;

        // Start at the beginning of this server. If a scan was in progress, its position is no longer valid, which counts as a restart.
        var restarts = Server is null ? Restarts : Restarts + 1;
        return new ScanCursor(Pending, current with { Slots = slots }, Start, restarts);
    }

    /// <summary>
    /// Returns the cursor after a series of SCAN commands has reached <paramref name="position"/>. The caller must read <paramref name="current"/>
    /// after the last command, so that this method can detect a migration or a replaced server.
    /// </summary>
    public ScanCursor EndSteps(string position, ServerState current)
    {
        if (TryContinueOn(current) is not { } continued)
            return new ScanCursor(Pending, Restarts: Restarts + 1);

        var isServerComplete = position == Start;
        if (isServerComplete)
            return new ScanCursor(Pending.Except(continued.Slots));
        return this with { Server = continued, Position = position };
    }

    /// <summary>Formats the cursor as <c>restarts~pending</c>, followed by <c>~slots~node~runSource~runId~position</c> during a server's scan.</summary>
    public override string ToString() => Server is { } server
        ? string.Create(CultureInfo.InvariantCulture, $"{Restarts}~{Pending}~{server.Slots}~{server.Node}~{server.Run.Source}~{server.Run.Id}~{Position}")
        : string.Create(CultureInfo.InvariantCulture, $"{Restarts}~{Pending}");

    /// <summary>Parses the result of <see cref="ToString"/>. Returns null for any other string.</summary>
    private static ScanCursor? TryParse(string cursor)
    {
        if (cursor.Split('~') is not [var restartsText, var pendingText, .. var serverFields])
            return null;
        if (!int.TryParse(restartsText, NumberStyles.None, CultureInfo.InvariantCulture, out var restarts))
            return null;
        if (SlotSet.TryParse(pendingText) is not { IsEmpty: false } pending)
            return null;
        if (serverFields.Length == 0)
            return new ScanCursor(pending, Restarts: restarts);

        if (serverFields is not [var slotsText, var node, var runSource, var runId, var position])
            return null;
        if (SlotSet.TryParse(slotsText) is not { IsEmpty: false } slots || !IsPosition(position))
            return null;

        var server = new ServerState(node, slots, new ServerRun(runSource, runId));
        return new ScanCursor(pending, server, position, restarts);
    }

    private static bool IsPosition(string text) => ulong.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out _);

    /// <summary>Returns the server with the slots that it still owns, or null if <see cref="Position"/> is no longer valid on it.</summary>
    private ServerState? TryContinueOn(ServerState current)
    {
        if (Server is not { } previous)
            return null;

        var isSameProcess = previous.Node == current.Node && previous.Run.MayBeSameAs(current.Run);
        if (!isSameProcess)
            return null;

        var slots = previous.Slots.Intersect(current.Slots);
        return slots.IsEmpty ? null : current with { Slots = slots };
    }
}
