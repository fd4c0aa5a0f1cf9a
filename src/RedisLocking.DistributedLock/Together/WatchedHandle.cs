using Medallion.Threading;
using RedisLocking.Core.Migration.Together;

namespace RedisLocking.Together;

/// <summary>A held lock of DistributedLock.Redis. It is lost if the library says so, or if no majority of its servers has extended it in time.</summary>
internal sealed class WatchedHandle : WatchedHold
{
    private readonly IDistributedSynchronizationHandle _handle;
    private readonly IReadOnlyCollection<Task<bool>> _calls;
    private readonly Server[] _servers;

    // The library extends by the system's clock. An injected one that runs ahead would end a lock that is held.
    public WatchedHandle(IDistributedSynchronizationHandle handle, RedisHandleState state)
        : base(TimeProvider.System, state.Expiry, interval: (state.Expiry - state.Cadence) / 10, lookMayBlock: false)
    {
        (_handle, _calls) = (handle, state.Calls);
        _servers = [.. _calls.Select(_ => new Server())];
        handle.HandleLostToken.UnsafeRegister(_ => Lose(), null);
    }

    protected override TimeSpan? Look(TimeSpan previousLook) =>
        _servers.Zip(_calls, (server, call) => server.Look(call, previousLook)).OrderDescending().ElementAt(_servers.Length / 2);

    protected override ValueTask ReleaseCoreAsync() => OldHandles.ReleaseAsync(_handle);

    private sealed class Server
    {
        private Task<bool>? _call;
        private TimeSpan _sent;
        private TimeSpan? _extended;

        /// <summary>Returns the earliest time at which the last successful call can have been sent.</summary>
        public TimeSpan? Look(Task<bool> latest, TimeSpan previousLook)
        {
            if (latest != _call)
            {
                ReadAnswer();
                (_call, _sent) = (latest, previousLook);
            }

            ReadAnswer();
            return _extended;
        }

        private void ReadAnswer()
        {
            if (_call is { IsCompletedSuccessfully: true, Result: true })
                _extended = _sent;
        }
    }
}
