using MediatR;
using RedisLocking;

namespace LayeredShop.Application;

#region layered-command
[Locked("register:{Email}"), Fenced]
public sealed record RegisterUser(string Email) : IRequest<User?>;
#endregion

public sealed class RegisterUserHandler(IUserRepository users) : IRequestHandler<RegisterUser, User?>
{
    // The handler ignores its cancellation token, so that a lost lease doesn't stop it from saving.
    public async Task<User?> Handle(RegisterUser request, CancellationToken cancellationToken)
    {
        var existing = await users.FindAsync(request.Email);
        if (existing.Length > 0)
            return null;

        var user = new User(Guid.NewGuid().ToString("N"), request.Email, Environment.ProcessId);
        await users.AddAsync(user);
        await users.QueueWelcomeEmailAsync(user);
        return user;
    }
}
