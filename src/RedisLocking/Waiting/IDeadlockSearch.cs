using RedisLocking.Core.Locks.Deadlocks;

namespace RedisLocking.Waiting;

/// <summary>Defines the members of a provider's deadlock detector that a <see cref="Waiter"/> uses.</summary>
internal interface IDeadlockSearch
{
    /// <summary>Gets the deadlocks that the detector has recently found.</summary>
    RecentDeadlocks Recent { get; }

    /// <summary>Keeps <see cref="Recent"/> up to date until the specified time, even if the provider has no waits to report.</summary>
    void WatchUntil(TimeSpan time);
}
