using System.ComponentModel.DataAnnotations;
using System.Text.Json.Serialization;

namespace RedisLocking.Server.Sequences;

/// <summary>A request for numbers.</summary>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
internal sealed record NextBody
{
    /// <summary>The count of numbers to take, 1 or more. For a cycling sequence, it can't exceed the size of the range. Default: 1.</summary>
    [Range(1, int.MaxValue)]
    public int? Count { get; init; }
}

/// <summary>A request to set either the next number or the range of a sequence.</summary>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
internal sealed record SetBody
{
    /// <summary>The next number, within the range.</summary>
    public long? Next { get; init; }

    /// <summary>The range to store. It applies to every request that doesn't specify a range.</summary>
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

    /// <summary>Whether the sequence restarts after its last number. Default: false.</summary>
    public bool? Cycle { get; init; }
}

/// <summary>A request to either move a sequence or return numbers to it.</summary>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
internal sealed record AddBody
{
    /// <summary>The distance to move. A negative number moves the sequence back, even if other callers have taken numbers in the meantime.</summary>
    public long? Add { get; init; }

    /// <summary>
    /// Numbers that were taken but not used. They're issued again, unless a later number was taken or the sequence cycles. Never retry a return: if the
    /// response was lost, another client might have taken the numbers since.
    /// </summary>
    public ReturnBody? Return { get; init; }
}

/// <summary>Numbers to return.</summary>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
internal sealed record ReturnBody
{
    /// <summary>The first number.</summary>
    public required long First { get; init; }

    /// <summary>The count of numbers, 1 or more. Default: 1.</summary>
    [Range(1, int.MaxValue)]
    public int? Count { get; init; }
}
