namespace RedisLocking.Leases;

/// <summary>The reserved fencing tokens of a hold. Each hand-off inside the process takes one.</summary>
internal struct HoldTokens(long first, int count)
{
    private readonly long _first = first;
    private readonly ushort _count = (ushort)count;
    private ushort _used;
    private int _expected;

    public readonly long First => _first;

    public readonly int Left => _count - _used;

    public readonly int Used => _used;

    /// <summary>The tokens that are left, or that were requested.</summary>
    public readonly int LeftSoon => Math.Max(Left, _expected);

    /// <summary>Whether tokens were requested.</summary>
    public readonly bool AreExpected => _expected > 0;

    /// <summary>Sets the number of requested tokens. 0 if the request has ended.</summary>
    public void Expect(int count) => _expected = count;

    public FencingToken Take() => new(_first + _used++);
}
