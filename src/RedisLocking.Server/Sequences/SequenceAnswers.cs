namespace RedisLocking.Server.Sequences;

/// <summary>Numbers that were taken from a sequence. No other caller receives them.</summary>
/// <param name="Name">The sequence.</param>
/// <param name="First">The first number.</param>
/// <param name="Last">The last number. The numbers are consecutive. In a cycling sequence, the minimum follows the maximum.</param>
/// <param name="Count">The count of numbers.</param>
internal sealed record RangeAnswer(string Name, long First, long Last, int Count);

/// <summary>The position of a sequence.</summary>
/// <param name="Name">The sequence.</param>
/// <param name="Next">The next number. If it is one above the maximum, the sequence is exhausted.</param>
internal sealed record SequenceAnswer(string Name, long Next);
