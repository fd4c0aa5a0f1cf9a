using System.Threading.Channels;
using RedisLocking.Core.Locks.Elections;

namespace RedisLocking.Elections;

/// <summary>
/// Passes the states of an election to one caller of <see cref="IElection.ObserveAsync"/>. It keeps only the latest state
/// that the caller has not taken, so a slow caller needs no more memory and delays no other.
/// </summary>
/// <remarks><see cref="Offer"/> and <see cref="Withdraw"/> are called by one <see cref="LeaderReader"/>, one call at a time.</remarks>
internal sealed class ElectionObserver
{
    private readonly Channel<Proclamation?> _latest = Channel.CreateBounded<Proclamation?>(new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropOldest });
    private Proclamation? _offered;
    private bool _hasOffered;

    /// <summary>Waits for the next state, which is null if there is no leader. After <see cref="End"/>, it throws that exception.</summary>
    public async ValueTask<Proclamation?> TakeAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            await _latest.Reader.WaitToReadAsync(cancellationToken).ConfigureAwait(false);
            if (_latest.Reader.TryRead(out var state))
                return state;
        }
    }

    /// <summary>Replaces the state that waits for the caller. The same state again does not wake it.</summary>
    public void Offer(Proclamation? state)
    {
        if (_hasOffered && state == _offered)
            return;
        (_hasOffered, _offered) = (true, state);
        _latest.Writer.TryWrite(state);
    }

    /// <summary>Takes back the state that waits for the caller, because its leader's lease may end unseen during an outage.</summary>
    public void Withdraw()
    {
        if (_latest.Reader.TryRead(out _))
            _hasOffered = false;
    }

    /// <summary>Gives the caller an exception in place of any further state.</summary>
    public void End(Exception failure)
    {
        _latest.Writer.TryComplete(failure);
        _latest.Reader.TryRead(out _);
    }
}
