namespace RedisLocking.Fencing.Tests;

/// <summary>A lease with a given token, which is lost only if the test sets <see cref="IsLost"/>.</summary>
internal sealed class TestLease(LockName name, long token, string? id = null) : ILockLease
{
    public LockName Name => name;

    public string LeaseId { get; } = id ?? $"v1/test/1/abc/{Guid.NewGuid():N}";

    public FencingToken FencingToken { get; } = new(token);

    public CancellationToken Lost => new(IsLost);

    public bool IsLost { get; set; }

    public IReadOnlyList<ILockLease> Parts { get; init; } = [];

    public void ThrowIfLost()
    {
        if (IsLost)
            throw new LockLostException(name, "The test has marked the lease as lost.");
    }

    public ValueTask<bool> ReleaseAsync() => new(!IsLost);

    public ValueTask<LeaseHandle> DetachAsync(TimeSpan? ttl = null, CancellationToken cancellationToken = default) => throw new NotSupportedException();

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;
}
