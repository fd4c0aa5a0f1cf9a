using MediatR;
using RedisLocking;

namespace UserRegistration;

/// <summary>Registers a user once, even if multiple instances receive the request concurrently. The result is null if the name exists.</summary>
[Locked("register:{UserName|trim|lower}")]
public sealed record RegisterUser(string UserName) : IRequest<RegistrationResponse?>;
