using System.Runtime.InteropServices;
using RedisLocking.Scripting;

namespace RedisLocking.Contention;

internal sealed partial class LockTable
{
    /// <summary>A part of the table. Its gate guards all of its coordinators and queues.</summary>
    internal sealed class Stripe
    {
        private TaskCompletionSource? _emptied;

        public Lock Gate { get; } = new();

        /// <summary>The coordinators that represent all callers of the process.</summary>
        public Dictionary<LockName, LockCoordinator> Shared { get; } = [];

        /// <summary>The coordinators that have one place or hold each.</summary>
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

        public PermitQueue? FindQueue_NeedsGate(LockKind kind, LockName name) => Queues.Count == 0 ? null : Queues.GetValueOrDefault(PermitQueue.Key.Of(kind, name));

        /// <summary>Finds the queue, or adds it.</summary>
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

        /// <summary>Completes when there is no coordinator left. Called after the last one was added.</summary>
        public Task EmptiedAsync_NeedsGate() =>
            IsEmpty ? Task.CompletedTask : (_emptied ??= new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)).Task;

        private void TellIfEmpty_NeedsGate()
        {
            if (IsEmpty)
                _emptied?.TrySetResult();
        }
    }
}
