using System.ComponentModel.DataAnnotations;
using System.Text.Json.Serialization;

namespace RedisLocking.Server.Sequences;

/// <summary>A request for numbers.</summary>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
internal sealed record NextBody
{
    /// <summary>How many numbers to take, 1 or more. For a cycling sequence, at most as many as it has. Default: 1.</summary>
    [Range(1, int.MaxValue)]
    public int? Count { get; init; }
}

/// <summary>A request to set the next number of a sequence, or its range. It has one of the two.</summary>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
internal sealed record SetBody
{
    /// <summary>The next number, within the range.</summary>
    public long? Next { get; init; }

    /// <summary>The range, which the store then applies to every request that names none.</summary>
    public RangeBody? Range { get; init; }
}

/// <summary>The range of a sequence.</summary>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
internal sealed record RangeBody
{
    /// <summary>The first number, 0 or more. Default: 1.</summary>
    public long? Minimum { get; init; }

    /// <summary>The last number. Default: 2^53 − 1.</summary>
    public long? Maximum { get; init; }

    /// <summary>Whether the first number follows the last. Default: false, so the sequence ends there.</summary>
    public bool? Cycle { get; init; }
}

/// <summary>A request to move a sequence, or to return numbers. It has one of the two.</summary>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
internal sealed record AddBody
{
    /// <summary>How far to move. A negative number moves back, even if other callers have taken numbers in the meantime.</summary>
    public long? Add { get; init; }

    /// <summary>
    /// Numbers that were taken and not used. They are given again, unless a later number was taken or the sequence cycles.
    /// Never send a return again: if the answer was lost, another client may have taken the numbers since.
    /// </summary>
    public ReturnBody? Return { get; init; }
}

/// <summary>Numbers to return.</summary>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
internal sealed record ReturnBody
{
    /// <summary>The first number.</summary>
    public required long First { get; init; }

    /// <summary>How many numbers there are, 1 or more. Default: 1.</summary>
    [Range(1, int.MaxValue)]
    public int? Count { get; init; }
}
