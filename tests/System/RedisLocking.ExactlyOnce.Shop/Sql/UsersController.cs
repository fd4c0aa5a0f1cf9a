using MediatR;
using Microsoft.AspNetCore.Mvc;

namespace RedisLocking.ExactlyOnce.Shop;

[ApiController, Route("mediated/users")]
public sealed class UsersController(ISender sender) : ControllerBase
{
    [HttpPost, Idempotent, Fenced<ShopDb>]
    public async Task<IActionResult> PostAsync(RegisterUser request)
    {
        var created = await sender.Send(request);
        return created is null ? BadRequest("taken") : Created($"/users/{created.Id}", created);
    }
}

[Locked("register:{Email}"), Fenced<ShopDb>]
public sealed record RegisterUser(string Email) : IRequest<User?>;

public sealed class RegisterUserHandler(ShopDb db) : IRequestHandler<RegisterUser, User?>
{
    public Task<User?> Handle(RegisterUser request, CancellationToken cancellationToken) => db.RegisterAsync(request.Email);
}
