using System.Runtime.InteropServices;
using RedisLocking.Scripting;

namespace RedisLocking.Contention;

internal sealed partial class LockTable
{
    /// <summary>Represents a partition of the lock table. Its gate guards all of its coordinators and permit queues.</summary>
    internal sealed class Stripe
    {
        private TaskCompletionSource? _emptied;

        public Lock Gate { get; } = new();

        /// <summary>Gets the coordinators that represent all callers in the process.</summary>
        public Dictionary<LockName, LockCoordinator> Shared { get; } = [];

        /// <summary>Gets the coordinators that each represent a single queue entry or lock entry.</summary>
        public HashSet<LockCoordinator> Others { get; } = [];

        public Dictionary<PermitQueue.Key, PermitQueue> Queues { get; } = [];

        private bool IsEmpty => Shared.Count == 0 && Others.Count == 0 && Queues.Count == 0;

        public LockCoordinator Add_NeedsGate(LockCoordinator coordinator)
        {
            if (coordinator.IsShared)
                Shared.Add(coordinator.Name, coordinator);
            else
                Others.Add(coordinator);
            return coordinator;
        }

        public void Remove_NeedsGate(LockCoordinator coordinator)
        {
            if (coordinator.IsShared)
                Shared.Remove(coordinator.Name);
            else
                Others.Remove(coordinator);
            TellIfEmpty_NeedsGate();
        }

        public PermitQueue? FindQueue_NeedsGate(LockKind kind, LockName name) =>
            Queues.Count == 0 ? null : Queues.GetValueOrDefault(PermitQueue.Key.Of(kind, name));

        /// <summary>Returns the permit queue of a lock, and creates it if it doesn't exist.</summary>
        public PermitQueue QueueOf_NeedsGate(LockKind kind, LockKeys keys)
        {
            var key = PermitQueue.Key.Of(kind, keys.Name);
            return CollectionsMarshal.GetValueRefOrAddDefault(Queues, key, out _) ??= new PermitQueue(this, keys, key);
        }

        public void Remove_NeedsGate(PermitQueue.Key queue)
        {
            Queues.Remove(queue);
            TellIfEmpty_NeedsGate();
        }

        /// <summary>
        /// Returns a task that completes when the stripe has no coordinators or queues left. Call this method after the last one was added.
        /// </summary>
        public Task EmptiedAsync_NeedsGate() =>
            IsEmpty ? Task.CompletedTask : (_emptied ??= new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)).Task;

        private void TellIfEmpty_NeedsGate()
        {
            if (IsEmpty)
                _emptied?.TrySetResult();
        }
    }
}
