using MediatR;
using RedisLocking;
using UserRegistration.Users;

namespace UserRegistration;

public static class RegistrationEndpoints
{
    public static void MapRegistration(this IEndpointRouteBuilder endpoints)
    {
        endpoints.MapPost("/users", async (RegistrationRequest request, ISender sender, CancellationToken cancellationToken) =>
        {
            if (!UserName.TryParse(request.UserName, out var name))
                return Problems.InvalidUserName();

            var registered = await sender.Send(new RegisterUser(name.Typed), cancellationToken);
            return registered is not null ? Created(registered) : Problems.UserAlreadyRegistered();
        }).RequireIdempotency(new IdempotentAttribute { WaitMilliseconds = 0 }); // Reject concurrent duplicates immediately.
    }

    internal static IResult Created(RegistrationResponse registered) =>
        Results.Created($"/users?userName={Uri.EscapeDataString(registered.UserName)}", registered);
}
