namespace RedisLocking;

/// <summary>
/// Specifies the kinds of code that <c>[Locked]</c> and <c>[Idempotent]</c> can be applied to, for <see cref="ReadsLockAttributesAttribute"/>.
/// </summary>
[Flags]
public enum AttributePlaces
{
    /// <summary>No code.</summary>
    None = 0,

    /// <summary>ASP.NET Core endpoints.</summary>
    Endpoints = 1,

    /// <summary>MediatR requests.</summary>
    MediatRRequests = 2,

    /// <summary>Messages of other pipelines, which pass them to <see cref="IMessageLocks"/>.</summary>
    Messages = 4,

    /// <summary>Handlers, consumers, jobs and other services, and their methods.</summary>
    Services = 8,
}
