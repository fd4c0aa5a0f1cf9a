using System.Runtime.InteropServices;
using RedisLocking.Scripting;

namespace RedisLocking.Acquisition;

internal sealed partial class LockTable
{
    /// <summary>
    /// Represents a partition of the lock table. Its gate, an in-process lock, guards all of its coordinators and permit queues. A coordinator makes the
    /// Redis calls for a lock on behalf of local callers. A permit queue contains the local waiters for a semaphore or a reader-writer lock.
    /// </summary>
    internal sealed class Stripe
    {
        private TaskCompletionSource? _emptied;

        public Lock Gate { get; } = new();

        /// <summary>Gets the coordinators of mutexes, by lock name. All callers of a mutex in this process share one coordinator.</summary>
        public Dictionary<LockName, LockCoordinator> Shared { get; } = [];

        /// <summary>Gets all other coordinators, such as the ones for semaphores. Each one manages a single queue entry or lock entry.</summary>
        public HashSet<LockCoordinator> Unshared { get; } = [];

        public Dictionary<PermitQueue.Key, PermitQueue> Queues { get; } = [];

        private bool IsEmpty => Shared.Count == 0 && Unshared.Count == 0 && Queues.Count == 0;

        public LockCoordinator Add_NeedsGate(LockCoordinator coordinator)
        {
            if (coordinator.IsShared)
                Shared.Add(coordinator.Name, coordinator);
            else
                Unshared.Add(coordinator);
            return coordinator;
        }

        public void Remove_NeedsGate(LockCoordinator coordinator)
        {
            if (coordinator.IsShared)
                Shared.Remove(coordinator.Name);
            else
                Unshared.Remove(coordinator);
            SignalIfEmpty_NeedsGate();
        }

        public PermitQueue? FindQueue_NeedsGate(LockKind kind, LockName name) =>
            Queues.Count == 0 ? null : Queues.GetValueOrDefault(PermitQueue.Key.Create(kind, name));

        /// <summary>Returns the permit queue of a lock, and creates it if it doesn't exist.</summary>
        public PermitQueue GetOrAddQueue_NeedsGate(LockKind kind, LockKeys keys)
        {
            var key = PermitQueue.Key.Create(kind, keys.Name);
            ref var queue = ref CollectionsMarshal.GetValueRefOrAddDefault(Queues, key, out _);
            queue ??= new PermitQueue(this, keys, key);
            return queue;
        }

        public void Remove_NeedsGate(PermitQueue.Key queue)
        {
            Queues.Remove(queue);
            SignalIfEmpty_NeedsGate();
        }

        /// <summary>
        /// Returns a task that completes when the stripe has no coordinators or queues left. Call this method after the last one was added.
        /// </summary>
        public Task WaitUntilEmptyAsync_NeedsGate()
        {
            if (IsEmpty)
                return Task.CompletedTask;

            _emptied ??= new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            return _emptied.Task;
        }

        private void SignalIfEmpty_NeedsGate()
        {
            if (IsEmpty)
                _emptied?.TrySetResult();
        }
    }
}
