using RedisLocking.Scripting;

namespace RedisLocking.Quorum;

/// <summary>
/// Counts the votes for a renewal or release, to which each server replies with yes or no. The result is known as soon as a majority agrees, or as
/// soon as so many servers have failed that no majority is possible.
/// </summary>
internal sealed class QuorumCall(BatchedCall call, int servers, Action<bool>? onOthersWait = null) : IVoteCounter
{
    // The reply to a release if the server had the lease and another process is waiting.
    private const long OthersWait = 2;

    private readonly Lock _gate = new();
    private readonly int _majority = (servers / 2) + 1;
    private int _yes;
    private int _no;
    private StoreFailure? _failure;
    private int _failed;
    private bool _othersWait;
    private volatile bool _decided;

    public bool IsDecided => _decided;

    public void OnReply(QuorumRequest vote, long reply)
    {
        lock (_gate)
        {
            _othersWait |= reply == OthersWait;
            if (reply != 0)
                _yes++;
            else
                _no++;
        }

        Decide();
    }

    public void OnFailure(QuorumRequest vote, StoreFailure failure)
    {
        lock (_gate)
        {
            _failed++;
            var message = $"no {_majority} of the {servers} servers returned the same result; {vote.Server.Name}: {failure.Message}";
            _failure = new StoreFailure(message, mayHaveRun: true, failure);
        }

        Decide();
    }

    private void Decide()
    {
        bool yes;
        bool othersWait;
        StoreFailure? failure;
        lock (_gate)
        {
            yes = _yes >= _majority;
            var hasNoMajority = !yes && _no < _majority;
            var pending = servers - _yes - _no - _failed;
            var canReachMajority = Math.Max(_yes, _no) + pending >= _majority;
            if (_decided || (hasNoMajority && canReachMajority))
                return;
            _decided = true;
            failure = hasNoMajority ? _failure : null;
            othersWait = _othersWait;
        }

        if (failure is not null)
        {
            call.OnFailure(failure);
            return;
        }

        onOthersWait?.Invoke(othersWait);
        call.OnReply(yes ? 1 : 0);
    }
}
