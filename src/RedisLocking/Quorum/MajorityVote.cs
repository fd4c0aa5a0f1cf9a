using RedisLocking.Scripting;

namespace RedisLocking.Quorum;

/// <summary>
/// Counts the votes for a renewal or release, to which each server replies with yes or no. The result is known as soon as a majority agrees, or as
/// soon as so many servers have failed that no majority is possible.
/// </summary>
/// <param name="call">The call that receives the result.</param>
/// <param name="serverCount">The number of servers in the quorum.</param>
/// <param name="onDecided">Receives whether another process is waiting for the lock, immediately before the call receives its reply.</param>
internal sealed class MajorityVote(BatchedCall call, int serverCount, Action<bool>? onDecided = null) : IVoteCounter
{
    // The reply to a release if the server had the lease and another process is waiting.
    private const long HasWaitersReply = 2;

    private readonly Lock _gate = new();
    private readonly int _majority = (serverCount / 2) + 1;
    private int _yesVotes;
    private int _noVotes;
    private StoreFailure? _failure;
    private int _failureCount;
    private bool _hasOtherWaiters;
    private volatile bool _isDecided;

    public bool IsDecided => _isDecided;

    public void OnReply(QuorumRequest vote, long reply)
    {
        lock (_gate)
        {
            _hasOtherWaiters |= reply == HasWaitersReply;
            if (reply != 0)
                _yesVotes++;
            else
                _noVotes++;
        }

        Decide();
    }

    public void OnFailure(QuorumRequest vote, StoreFailure failure)
    {
        lock (_gate)
        {
            _failureCount++;
            var message = $"fewer than {_majority} of the {serverCount} servers returned the same result; {vote.Server.Name}: {failure.Message}";
            _failure = new StoreFailure(message, mayHaveRun: true, failure);
        }

        Decide();
    }

    private void Decide()
    {
        bool hasYesMajority;
        bool hasOtherWaiters;
        StoreFailure? failure;
        lock (_gate)
        {
            hasYesMajority = _yesVotes >= _majority;
            var hasMajority = hasYesMajority || _noVotes >= _majority;
            var pending = serverCount - _yesVotes - _noVotes - _failureCount;
            var canReachMajority = Math.Max(_yesVotes, _noVotes) + pending >= _majority;
            var needsMoreVotes = !hasMajority && canReachMajority;
            if (_isDecided || needsMoreVotes)
                return;
            _isDecided = true;
            failure = hasMajority ? null : _failure;
            hasOtherWaiters = _hasOtherWaiters;
        }

        if (failure is not null)
        {
            call.OnFailure(failure);
            return;
        }

        onDecided?.Invoke(hasOtherWaiters);
        call.OnReply(hasYesMajority ? 1 : 0);
    }
}
