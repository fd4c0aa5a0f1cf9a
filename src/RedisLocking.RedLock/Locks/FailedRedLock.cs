using RedisLocking.Core.Migration;
using RedLockNet;

namespace RedisLocking.Locks;

/// <summary>Represents a failed acquisition, which RedLock.net reports as an <see cref="IRedLock"/> that isn't acquired.</summary>
internal sealed class FailedRedLock(LockName name, RedLockStatus status) : IRedLock
{
    private volatile bool _isDisposed;

    public string Resource => OldNames.GetOriginalName(name);

    public string LockId { get; } = Guid.NewGuid().ToString();

    public bool IsAcquired => false;

    public RedLockStatus Status => _isDisposed ? RedLockStatus.Unlocked : status;

    public RedLockInstanceSummary InstanceSummary => Status switch
    {
        RedLockStatus.Conflicted => new RedLockInstanceSummary(acquired: 0, conflicted: 1, error: 0),
        RedLockStatus.NoQuorum => new RedLockInstanceSummary(acquired: 0, conflicted: 0, error: 1),
        _ => default,
    };

    public int ExtendCount => 0;

    public void Dispose() => _isDisposed = true;

    public ValueTask DisposeAsync()
    {
        Dispose();
        return ValueTask.CompletedTask;
    }
}
