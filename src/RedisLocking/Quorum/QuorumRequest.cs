using RedisLocking.Scripting;

namespace RedisLocking.Quorum;

/// <summary>Counts the replies from the servers of a quorum.</summary>
internal interface IVoteCounter
{
    /// <summary>Gets a value indicating whether the result is known, so that calls that haven't been sent yet are no longer needed.</summary>
    bool IsDecided { get; }

    void OnReply(QuorumRequest vote, long reply);

    void OnFailure(QuorumRequest vote, StoreFailure failure);
}

/// <summary>Represents the part of a quorum call that is sent to one server.</summary>
internal sealed class QuorumRequest(BatchedCall call, QuorumServer server, IVoteCounter counter, QuorumRequestKind kind, string argument) : BatchedCall
{
    private readonly string _id = call.Id;

    public QuorumServer Server => server;

    public QuorumRequestKind Kind => kind;

    /// <summary>Gets the time at which the lease's MinHold elapses. Used only for a release.</summary>
    public TimeSpan NotBefore { get; init; }

    public override LockKeys Keys => call.Keys;

    public override string Id => _id;

    public override string Argument => argument;

    public override BatchedTerms Terms { get; } = kind is QuorumRequestKind.Release or QuorumRequestKind.WriteBack ? default : call.Terms;

    // The call might serve a blocked thread through a task, which doesn't reveal its callers.
    public override bool MayHaveBlockedCaller => true;

    // Renewals and releases are sent to every server, even after a majority has responded. A late vote isn't, because it could follow its release.
    public override bool IsNeeded() => kind is QuorumRequestKind.Renew or QuorumRequestKind.Release || !counter.IsDecided;

    public override void OnReply(long reply) => counter.OnReply(this, reply);

    public override void OnFailure(StoreFailure failure)
    {
        if (kind == QuorumRequestKind.Release)
        {
            // Read the ID from the argument, because the call might already have a new ID for its next attempt. The argument is either the ID
            // alone or, for a release with a MinHold, "<lease ID> <replacement ID> <milliseconds>".
            var leaseId = argument.Split(' ')[0];
            server.ReleaseRetries.Add(Keys, leaseId, NotBefore);
        }

        counter.OnFailure(this, failure);
    }
}

/// <summary>Specifies the operation of a <see cref="QuorumRequest"/>.</summary>
internal enum QuorumRequestKind
{
    /// <summary>Acquires the lock, or confirms that the server has the lease.</summary>
    Grant,

    /// <summary>Stores the fencing token.</summary>
    WriteBack,

    /// <summary>Renews the lease.</summary>
    Renew,

    /// <summary>Releases the lease.</summary>
    Release,
}
