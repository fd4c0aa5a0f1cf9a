using System.Threading.Channels;
using RedisLocking.Core.Locks.Elections;

namespace RedisLocking.Elections;

/// <summary>
/// Delivers the states of an election to one caller of <see cref="IElection.ObserveAsync"/>. Only the latest unread state is buffered, so a slow
/// caller uses no additional memory and doesn't delay other callers.
/// </summary>
/// <remarks><see cref="Offer"/> and <see cref="DiscardUnread"/> are called by a single <see cref="LeaderReader"/>, never concurrently.</remarks>
internal sealed class ElectionObserver
{
    private readonly Channel<Proclamation?> _latest =
        Channel.CreateBounded<Proclamation?>(new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropOldest });
    private Proclamation? _offered;
    private bool _hasOffered;

    /// <summary>
    /// Waits for the next state, which is null if there's no leader. After <see cref="Fail"/>, throws the exception that was passed to it.
    /// </summary>
    public async ValueTask<Proclamation?> ReadAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            await _latest.Reader.WaitToReadAsync(cancellationToken).ConfigureAwait(false);
            if (_latest.Reader.TryRead(out var state))
                return state;
        }
    }

    /// <summary>Replaces the buffered state. A state that equals the previous one is ignored.</summary>
    public void Offer(Proclamation? state)
    {
        if (_hasOffered && state == _offered)
            return;
        _hasOffered = true;
        _offered = state;
        _latest.Writer.TryWrite(state);
    }

    /// <summary>Discards the buffered state, because the leader's lease can expire undetected during an outage.</summary>
    public void DiscardUnread()
    {
        if (_latest.Reader.TryRead(out _))
            _hasOffered = false;
    }

    /// <summary>Makes the caller receive an exception instead of any further states.</summary>
    public void Fail(Exception failure)
    {
        _latest.Writer.TryComplete(failure);

        // Discard the buffered state, because the channel reports the exception only when it's empty.
        _latest.Reader.TryRead(out _);
    }
}
