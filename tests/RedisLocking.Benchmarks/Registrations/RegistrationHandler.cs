using MediatR;

namespace RedisLocking.Benchmarks.Registrations;

/// <summary>Represents a registration. Its result indicates whether the address was unused.</summary>
internal record RegisterUser(string Email) : IRequest<bool>;

[Locked("register:{Email|trim|lower}")]
internal sealed record LockedRegisterUser(string Email) : RegisterUser(Email);

/// <summary>Represents a registration that <see cref="TransactionBehavior{TRequest}"/> saves.</summary>
internal record AddUser(string Email) : IRequest<bool>;

[Locked("register:{Email|trim|lower}")]
internal sealed record LockedAddUser(string Email) : AddUser(Email);

/// <summary>Runs the same work for a command with and without the attribute.</summary>
internal sealed class RegistrationHandler(ShopDb db)
    : IRequestHandler<RegisterUser, bool>, IRequestHandler<LockedRegisterUser, bool>, IRequestHandler<AddUser, bool>, IRequestHandler<LockedAddUser, bool>
{
    public Task<bool> Handle(RegisterUser request, CancellationToken cancellationToken) => RegisterAsync(request.Email, cancellationToken);

    public Task<bool> Handle(LockedRegisterUser request, CancellationToken cancellationToken) => RegisterAsync(request.Email, cancellationToken);

    public Task<bool> Handle(AddUser request, CancellationToken cancellationToken) => AddAsync(request.Email, cancellationToken);

    public Task<bool> Handle(LockedAddUser request, CancellationToken cancellationToken) => AddAsync(request.Email, cancellationToken);

    private async Task<bool> RegisterAsync(string email, CancellationToken cancellationToken)
    {
        var isAdded = await AddAsync(email, cancellationToken);
        await db.SaveChangesAsync(cancellationToken);
        return isAdded;
    }

    private async Task<bool> AddAsync(string email, CancellationToken cancellationToken)
    {
        if (await db.IsRegisteredAsync(email, cancellationToken))
            return false;

        db.Add(new User(0, email));
        return true;
    }
}
