using System.Runtime.InteropServices;
using Microsoft.AspNetCore.Mvc;
using RedisLocking.Optimistic;
using RedisLocking.Server.Problems;

namespace RedisLocking.Server.Sequences;

/// <summary>The range of a sequence in the query. If it's omitted, the stored range of the sequence applies.</summary>
/// <param name="Minimum">The first number, 0 or more. Default: 1.</param>
/// <param name="Maximum">The last number. Default: 2^53 − 1.</param>
/// <param name="Cycle">Whether the sequence restarts after its last number. Default: false.</param>
[StructLayout(LayoutKind.Auto)]
internal readonly record struct RangeQuery(
    [property: FromQuery(Name = "minimum")] long? Minimum, [property: FromQuery(Name = "maximum")] long? Maximum,
    [property: FromQuery(Name = "cycle")] bool? Cycle)
{
    /// <summary>Returns the range, or null if the query doesn't specify one.</summary>
    public SequenceOptions? ToOptions()
    {
        var isOmitted = Minimum is null && Maximum is null && Cycle is null;
        return isOmitted ? null : ToOptions(Minimum, Maximum, Cycle);
    }

    /// <summary>Creates a range, with defaults for the values that are null.</summary>
    /// <exception cref="ProblemException">The range is invalid.</exception>
    public static SequenceOptions ToOptions(long? minimum, long? maximum, bool? cycle)
    {
        try
        {
            var unbounded = SequenceOptions.Unbounded;
            return SequenceOptions.Range(minimum ?? unbounded.Minimum, maximum ?? unbounded.Maximum, cycle ?? false);
        }
        catch (ArgumentOutOfRangeException)
        {
            throw ProblemException.BadRequest("minimum must be 0 or more, and maximum must be between minimum and 9007199254740991 (2^53 - 1).");
        }
    }
}
