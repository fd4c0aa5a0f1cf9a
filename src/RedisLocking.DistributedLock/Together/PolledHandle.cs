using Medallion.Threading;
using RedisLocking.Core.Migration.Together;

namespace RedisLocking.Together;

/// <summary>
/// Represents a held DistributedLock.Redis lock. The lock is lost if the library reports a loss, or if a majority of its Redis servers hasn't
/// extended it in time.
/// </summary>
internal sealed class PolledHandle : PolledLease
{
    // The number of polls between the time at which an extension is due and the time at which the lock would expire.
    private const int PollsBeforeExpiry = 10;

    private readonly IDistributedSynchronizationHandle _handle;
    private readonly IReadOnlyCollection<Task<bool>> _calls;
    private readonly ServerExtensionTracker[] _servers;

    // The library schedules its extensions with the system clock. An injected clock that runs ahead would report a held lock as lost.
    public PolledHandle(IDistributedSynchronizationHandle handle, RedisHandleState state)
        : base(TimeProvider.System, state.Expiry, interval: (state.Expiry - state.Cadence) / PollsBeforeExpiry, pollMayBlock: false)
    {
        _handle = handle;
        _calls = state.Calls;
        _servers = [.. _calls.Select(_ => new ServerExtensionTracker())];
        handle.HandleLostToken.UnsafeRegister(_ => SignalLoss(), state: null);
    }

    protected override TimeSpan? Poll(TimeSpan previousPoll)
    {
        // Sort the servers' extension times from newest to oldest. A majority of the servers has extended the lock at or after the middle time.
        var extensionTimes = _servers.Zip(_calls, (server, call) => server.Poll(call, previousPoll));
        return extensionTimes.OrderDescending().ElementAt(_servers.Length / 2);
    }

    protected override ValueTask ReleaseCoreAsync() => OldHandles.ReleaseAsync(_handle);

    /// <summary>Tracks the extensions on one Redis server.</summary>
    private sealed class ServerExtensionTracker
    {
        private Task<bool>? _call;
        private TimeSpan _sentAt;
        private TimeSpan? _extendedAt;

        /// <summary>Returns a lower bound for the time at which the last successful call was sent, or null if no call has succeeded.</summary>
        public TimeSpan? Poll(Task<bool> latestCall, TimeSpan previousPoll)
        {
            if (latestCall != _call)
            {
                // The replaced call might have completed since the previous poll, so record its result before tracking the new call.
                RecordResult();
                _call = latestCall;
                _sentAt = previousPoll;
            }

            RecordResult();
            return _extendedAt;
        }

        private void RecordResult()
        {
            if (_call is { IsCompletedSuccessfully: true, Result: true })
                _extendedAt = _sentAt;
        }
    }
}
