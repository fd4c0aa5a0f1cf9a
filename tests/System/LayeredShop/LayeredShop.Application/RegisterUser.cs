using MediatR;
using RedisLocking;

namespace LayeredShop.Application;

[Locked("register:{Email|trim|lower}"), Fenced]
public sealed record RegisterUser(string Email) : IRequest<User?>;

public sealed class RegisterUserHandler(IUserRepository users) : IRequestHandler<RegisterUser, User?>
{
    // The handler ignores its cancellation token, so that a lost lease doesn't stop it from saving.
    public async Task<User?> Handle(RegisterUser request, CancellationToken cancellationToken)
    {
        var email = request.Email.Trim().ToLowerInvariant();
        var existing = await users.FindAsync(email);
        if (existing.Length > 0)
            return null;

        var user = new User(Guid.NewGuid().ToString("N"), email, Environment.ProcessId);
        await users.AddAsync(user);
        await users.QueueWelcomeEmailAsync(user);
        return user;
    }
}
