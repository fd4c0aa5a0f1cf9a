namespace RedisLocking.Contention;

/// <summary>
/// The part of the coordinator that stays in the queue in Redis. A stay is cheaper than an ask, and is sent seldom, because a message
/// tells of the next hand-off. <see cref="QueuePlace"/> decides when.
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

    /// <summary>Called when it is time to ask again.</summary>
    public void AskAgain(QueuePlace place)
    {
        Step step;
        lock (_stripe.Gate)
            step = _place == place ? AskAgain_NeedsGate() : Step.Nothing;
        Do(step);
    }

    /// <param name="id">The id of the place.</param>
    /// <param name="sent">When the stay was sent.</param>
    /// <param name="reply">Null if the process must ask.</param>
    public void HandleStayReply(string id, TimeSpan sent, StayReply? reply)
    {
        Step step;
        lock (_stripe.Gate)
        {
            // A stay grants nothing and adds no place, so a late answer leaves nothing to undo. A later call has the newer answer.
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

    /// <summary>Makes sure that an answer will come.</summary>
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
