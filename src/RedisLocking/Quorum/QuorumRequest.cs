using RedisLocking.Scripting;

namespace RedisLocking.Quorum;

/// <summary>Counts the answers of several servers.</summary>
internal interface IAnswerCounter
{
    /// <summary>Whether the result is known, so that calls that were not sent yet are no longer needed.</summary>
    bool IsDecided { get; }

    void OnReply(QuorumRequest vote, long reply);

    void OnFailure(QuorumRequest vote, StoreFailure failure);
}

/// <summary>The part of a call that goes to one server.</summary>
internal sealed class QuorumRequest(BatchedCall call, QuorumServer server, IAnswerCounter counter, QuorumRequestKind kind, string argument) : BatchedCall
{
    private readonly string _id = call.Id;

    public QuorumServer Server => server;

    public QuorumRequestKind Kind => kind;

    /// <summary>For a release, the end of the lease's MinHold.</summary>
    public TimeSpan NotBefore { get; init; }

    public override LockKeys Keys => call.Keys;

    public override string Id => _id;

    public override string Argument => argument;

    // Renewals and releases are sent to every server, even after a majority has answered.
    public override bool IsWanted => kind is QuorumRequestKind.Renew or QuorumRequestKind.Release || !counter.IsDecided;

    public override BatchedTerms Terms { get; } = kind is QuorumRequestKind.Release or QuorumRequestKind.WriteBack ? default : call.Terms;

    public override void OnReply(long reply) => counter.OnReply(this, reply);

    public override void OnFailure(StoreFailure failure)
    {
        // The id is that of the argument, because the call may have gone on to its next attempt.
        if (kind == QuorumRequestKind.Release)
            server.Unanswered.Add(Keys, argument.Split(' ')[0], NotBefore);
        counter.OnFailure(this, failure);
    }
}

/// <summary>The request to a server.</summary>
internal enum QuorumRequestKind
{
    /// <summary>Take the lock, or confirm that it has the lease.</summary>
    Grant,

    /// <summary>Write the token.</summary>
    WriteBack,

    /// <summary>Renew the lease.</summary>
    Renew,

    /// <summary>End the lease.</summary>
    Release,
}
