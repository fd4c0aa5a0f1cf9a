namespace RedisLocking.AspNetCore.Problems;

/// <summary>Specifies the gRPC status code of a rejected request. The values are defined by gRPC.</summary>
internal enum GrpcStatusCode
{
    /// <summary>The call itself is invalid.</summary>
    InvalidArgument = 3,

    /// <summary>The call fails until the state of the system changes.</summary>
    FailedPrecondition = 9,

    /// <summary>The call conflicted with another call. The client can retry it.</summary>
    Aborted = 10,

    /// <summary>A service is unavailable. The client can retry the call.</summary>
    Unavailable = 14,
}
