using System.Globalization;
using RedisLocking.Core.Optimistic;

namespace RedisLocking.Optimistic.History;

/// <summary>Converts positions to the ids of <c>keep.lua</c>, and back.</summary>
internal static class ChangeIds
{
    public static string Of(ChangePosition position) => position.IsEndOfRevision()
        ? string.Create(CultureInfo.InvariantCulture, $"{position.Revision}.")
        : string.Create(CultureInfo.InvariantCulture, $"{position.Revision}-{position.Number}");

    public static ChangePosition Read(string id)
    {
        var separator = id.AsSpan().IndexOfAny('-', '.');
        var revision = long.Parse(id.AsSpan(0, separator), CultureInfo.InvariantCulture);
        return id[separator] == '.' ? ChangePositions.AfterTransaction(revision) : new(revision, int.Parse(id.AsSpan(separator + 1), CultureInfo.InvariantCulture));
    }

    /// <summary>Returns null for the empty text.</summary>
    public static ChangePosition? ReadOptional(string id) => id.Length == 0 ? null : Read(id);
}
