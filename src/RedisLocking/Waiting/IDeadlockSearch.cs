using RedisLocking.Core.Locks.Deadlocks;

namespace RedisLocking.Waiting;

/// <summary>A provider's search for deadlocks, as a <see cref="Waiter"/> sees it.</summary>
internal interface IDeadlockSearch
{
    RecentDeadlocks Recent { get; }

    /// <summary>Keeps <see cref="Recent"/> current until this time, also if the provider has no wait to report.</summary>
    void WatchUntil(TimeSpan time);
}
