namespace RedisLocking.Contention;

/// <summary>
/// Contains the transitions that keep the queue entry in Redis alive. A keep-alive (<c>stay.lua</c>) is cheaper than a poll, and it's sent
/// infrequently because a message announces the next handoff. <see cref="QueuePlace"/> decides when to send it.
/// </summary>
internal partial class LockCoordinator
{
    public void AskWithin(TimeSpan pause)
    {
        lock (_stripe.Gate)
        {
            if (_stage == Stage.Asking)
                _place?.AskWithin(Now, pause);
        }
    }

    /// <summary>Sends the next keep-alive or poll. Called when the queue entry's timer is due.</summary>
    public void AskAgain(QueuePlace place)
    {
        Step step;
        lock (_stripe.Gate)
            step = _place == place ? AskAgain_NeedsGate() : Step.Nothing;
        Do(step);
    }

    /// <summary>Handles the reply to a keep-alive.</summary>
    /// <param name="id">The ID of the queue entry.</param>
    /// <param name="sent">The time at which the keep-alive was sent.</param>
    /// <param name="reply">The reply, or null if the coordinator must poll.</param>
    public void HandleStayReply(string id, TimeSpan sent, StayReply? reply)
    {
        Step step;
        lock (_stripe.Gate)
        {
            // A keep-alive doesn't acquire the lock or join the queue, so a late reply needs no cleanup. If a later call was sent,
            // its reply is newer.
            if (!IsAsking_NeedsGate(id) || !_place!.Awaits(sent))
                return;
            if (reply is { } stays)
            {
                _place.OnStayed(sent, Now, stays, _kind.Wake.LongestPause);
                step = StayQueued_NeedsGate(stays.HasEnd ? stays.HolderLeft : TimeSpan.Zero);
            }
            else
            {
                step = Step.Ask(id, joins: false);
            }
        }

        if (reply is { IsSubscribed: false })
            _kind.Wake.OnNotSubscribed();
        else if (reply is not null)
            _kind.Wake.OnSubscribed();
        Do(step);
    }

    /// <summary>Ensures that a reply will arrive, by sending a keep-alive or a poll unless a call is already pending.</summary>
    public Step AskUnlessUnanswered_NeedsGate() => IsUnanswered ? Step.Nothing : AskAgain_NeedsGate();

    private Step AskAgain_NeedsGate() =>
        _kind.Store.Stays is not null && _place!.MayStay(_kind.Wake.LongestPause) ? Step.Stay(_id) : Step.Ask(_id, joins: false);

    private void SendStay(string id)
    {
        var now = Now;
        lock (_stripe.Gate)
        {
            if (!IsAsking_NeedsGate(id))
                return;
            _place!.OnSent(now);
        }

        _kind.Store.Stays!.Send(new StayCall(this, id, now, _kind.Wake.WantsEcho(now)));
    }
}
