namespace RedisLocking.Core.Requests.Transactions;

/// <summary>Specifies what a <see cref="RunningRequest"/> represents.</summary>
internal enum RequestKind
{
    /// <summary>The request has no lease. It only carries state through the async flow, such as a service scope or a transaction.</summary>
    Ambient,

    Endpoint,

    /// <summary>A message, or a call to <c>RunLockedAsync</c>.</summary>
    Message,

    /// <summary>The work of a call to <c>RunWithFenceAsync</c>.</summary>
    Work,

    /// <summary>A job or a leader service.</summary>
    Job,
}
