using MediatR;
using RedisLocking;
using UserRegistration.Points;
using UserRegistration.Users;

namespace UserRegistration;

/// <summary>Handles a registration while the lock on the user name is held.</summary>
public sealed class RegisterUserHandler(IUserStore users, PointsDelivery points, ILockLeaseAccessor held, TimeProvider time)
    : IRequestHandler<RegisterUser, RegistrationResponse?>
{
    private const int WelcomePoints = 100;

    public async Task<RegistrationResponse?> Handle(RegisterUser request, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(request);
        var name = UserName.Parse(request.UserName);

        // This check must run under the lock. Otherwise, two requests could both pass it before either stores the user.
        var existing = await users.FindAsync(name);
        if (existing.Count > 0)
            return null;

        // The cancellation token isn't used, so a client that disconnects doesn't interrupt the registration.
        var now = time.GetUtcNow();
        var user = new User(Guid.CreateVersion7(now), name.Typed, now);
        var grant = new PointsGrant(user.Id, WelcomePoints);
        var registered = new RegistrationResponse(user.Id, SessionId.New(), user.UserName, WelcomePoints);
        var added = await users.AddAsync(name, user, grant, registered, held.Lease!);
        if (!added)
            return null;

        await points.TryDeliverAsync(grant);
        return registered;
    }
}
