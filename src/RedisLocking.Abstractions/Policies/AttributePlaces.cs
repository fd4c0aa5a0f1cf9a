namespace RedisLocking;

/// <summary>The places where <c>[Locked]</c> and <c>[Idempotent]</c> can stand, for <see cref="ReadsLockAttributesAttribute"/>.</summary>
[Flags]
public enum AttributePlaces
{
    /// <summary>No place.</summary>
    None = 0,

    /// <summary>Endpoints of ASP.NET Core.</summary>
    Endpoints = 1,

    /// <summary>Requests of MediatR.</summary>
    MediatRRequests = 2,

    /// <summary>The messages of other pipelines, which pass them to <see cref="IMessageLocks"/>.</summary>
    Messages = 4,

    /// <summary>Handlers, consumers, jobs and other services, and their methods.</summary>
    Services = 8,
}
