namespace RedisLocking.EntityFrameworkCore.Tests.Support;

/// <summary>Simulates the lease of a holder that never detects its loss, as in a paused process.</summary>
public sealed record FakeLease(LockName Name, long Token = 1, TimeSpan? Ttl = null) : ILockLease
{
    public string LeaseId => $"lease {Token}";

    public FencingToken FencingToken => new(Token);

    public CancellationToken Lost => CancellationToken.None;

    /// <summary>Gets the lease of the next holder of the same lock.</summary>
    public FakeLease Next => this with { Token = Token + 1 };

    public static FakeLease New() => new(Guid.NewGuid().ToString());

    public void ThrowIfLost()
    {
    }

    public ValueTask<bool> ReleaseAsync() => new(true);

    public ValueTask<LeaseHandle> DetachAsync(TimeSpan? ttl = null, CancellationToken cancellationToken = default) => throw new NotSupportedException();

    public ValueTask DisposeAsync() => default;
}
