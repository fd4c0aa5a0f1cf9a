namespace RedisLocking.AspNetCore.Idempotency;

/// <summary>What the client of the first request gets.</summary>
internal enum ClientReply : byte
{
    /// <summary>The client already has the answer.</summary>
    Nothing,
    Answer,

    /// <summary>The answer. Middleware further out may commit later, and if that fails, the stored success is withdrawn.</summary>
    WithdrawableAnswer,

    /// <summary>410, as for a repeated request.</summary>
    Gone,

    /// <summary>503, so that the client repeats the request.</summary>
    Unavailable,

    /// <summary>A broken connection, because the client must not take a part of the answer for the whole.</summary>
    Abort,
}

/// <summary>Why the client does not get the answer of the endpoint, for the log.</summary>
internal enum AnswerProblem : byte
{
    None,
    Outage,
    Outdated,
    Aborted,
    CutOff,
}

/// <summary>How the first request of a key ends.</summary>
/// <param name="Reply">What its client gets.</param>
/// <param name="Result">Its result in the metrics.</param>
/// <param name="Problem">What is logged.</param>
/// <param name="AwaitsRelease">Whether the key is released before the reply. A repeated request finds a stored answer also while the lock is held.</param>
/// <param name="IsBesideCommit">Whether the answer is stored after the commit of a message, so that a crash between them would repeat the work.</param>
internal readonly record struct Delivery(ClientReply Reply, string Result, AnswerProblem Problem, bool AwaitsRelease, bool IsBesideCommit);
