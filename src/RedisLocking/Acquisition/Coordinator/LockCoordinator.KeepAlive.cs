namespace RedisLocking.Acquisition;

/// <summary>
/// Contains the transitions that prevent this process's entry in the Redis queue from expiring. A keep-alive (<c>stay.lua</c>) is cheaper than a poll,
/// which can also acquire the lock. Keep-alives can be infrequent, because Redis publishes a message when it hands off the lock.
/// <see cref="QueueEntry"/> decides when to send them.
/// </summary>
/// <remarks>
/// The <em>handoff channel</em> is the pub/sub channel on which Redis notifies a process that the lock was handed to one of its waiters. A keep-alive also
/// reports whether this process is subscribed to it. Methods that end in <c>_NeedsGate</c> run under an in-process lock (the <em>gate</em>). They return any
/// I/O as a <see cref="Step"/>, which runs after the gate is released.
/// </remarks>
internal partial class LockCoordinator
{
    public void PollWithin(TimeSpan delay)
    {
        lock (_stripe.Gate)
        {
            if (_stage == Stage.Waiting)
                _queueEntry?.PollWithin(Now, delay);
        }
    }

    /// <summary>Sends the next keep-alive, poll or retry. Called when the queue entry's timer is due.</summary>
    public void OnQueueEntryDue(QueueEntry queueEntry)
    {
        Step step;
        lock (_stripe.Gate)
        {
            if (_queueEntry != queueEntry)
                return;

            if (queueEntry.Join != JoinState.NotSent)
                step = KeepAliveOrPoll_NeedsGate();
            else if (OutageFailure is { LacksReplicas: true })
                step = Step.WaitForReplicas(_id);
            else
                step = RetryJoin_NeedsGate();
        }

        Execute(step);
    }

    /// <summary>Handles the reply to a keep-alive.</summary>
    /// <param name="id">The lease ID of the queue entry.</param>
    /// <param name="sentAt">The time at which the keep-alive was sent.</param>
    /// <param name="reply">The reply, or null if the coordinator must poll.</param>
    public void HandleKeepAliveReply(string id, TimeSpan sentAt, KeepAliveReply? reply)
    {
        Step step;
        lock (_stripe.Gate)
        {
            // A keep-alive doesn't acquire the lock or join the queue, so a late reply needs no cleanup. If a later call was sent,
            // its reply is newer.
            if (!IsWaitingWithId_NeedsGate(id) || !_queueEntry!.IsLatestCall(sentAt))
                return;
            if (reply is { } keepAlive)
            {
                _queueEntry.OnKeptAlive(sentAt, Now, keepAlive, _kind.WakeChannel.MaxPollInterval);
                var holderTtl = keepAlive.HasExpiration ? keepAlive.HolderTtl : TimeSpan.Zero;
                step = ContinueWaiting_NeedsGate(holderTtl);
            }
            else
            {
                step = Step.Poll(id, joinsQueue: false);
            }
        }

        if (reply is { IsSubscribed: false })
            _kind.WakeChannel.OnNotSubscribed();
        else if (reply is not null)
            _kind.WakeChannel.OnSubscribed();
        Execute(step);
    }

    /// <summary>Ensures that a reply will arrive, by sending a keep-alive or a poll unless a call is already pending.</summary>
    public Step EnsurePendingCall_NeedsGate() => HasPendingCall ? Step.None : KeepAliveOrPoll_NeedsGate();

    private Step KeepAliveOrPoll_NeedsGate()
    {
        var canUseKeepAlive = _kind.Store.KeepAlives is not null && _queueEntry!.CanUseKeepAlive(_kind.WakeChannel.MaxPollInterval);
        return canUseKeepAlive ? Step.KeepAlive(_id) : Step.Poll(_id, joinsQueue: false);
    }

    private void SendKeepAlive(string id)
    {
        var now = Now;
        lock (_stripe.Gate)
        {
            if (!IsWaitingWithId_NeedsGate(id))
                return;
            _queueEntry!.OnSent(now);
        }

        // A probe is a test message that shows whether handoff messages reach this process.
        var withProbe = _kind.WakeChannel.TryBeginProbe(now);
        _kind.Store.KeepAlives!.Send(new KeepAliveCall(this, id, now, withProbe));
    }
}
