using System.Globalization;
using RedisLocking.Core.Optimistic;

namespace RedisLocking.Optimistic.History;

/// <summary>
/// Converts positions to the IDs of <c>keep.lua</c>, and back. For example, <c>17-2</c> is the second change of revision 17, and <c>17.</c>
/// is the position after all changes of that revision.
/// </summary>
internal static class ChangeIds
{
    public static string Format(ChangePosition position) => position.IsEndOfRevision()
        ? string.Create(CultureInfo.InvariantCulture, $"{position.Revision}.")
        : string.Create(CultureInfo.InvariantCulture, $"{position.Revision}-{position.Number}");

    public static ChangePosition Parse(string id)
    {
        var separator = id.AsSpan().IndexOfAny('-', '.');
        var revision = long.Parse(id.AsSpan(0, separator), CultureInfo.InvariantCulture);
        if (id[separator] == '.')
            return ChangePositions.AfterTransaction(revision);
        return new ChangePosition(revision, int.Parse(id.AsSpan(separator + 1), CultureInfo.InvariantCulture));
    }

    /// <summary>Parses an ID, or returns null for an empty string.</summary>
    public static ChangePosition? ParseOptional(string id) => id.Length == 0 ? null : Parse(id);
}
