using System.Net;
using RedisLocking.ExactlyOnce.Shop;

namespace RedisLocking.ExactlyOnce.Tests.Sites;

internal sealed record Registration(string Route, string Email, Guid Key)
{
    public static Registration New(string route) => new(route, $"{Guid.NewGuid():N}@example.com", Guid.NewGuid());

    /// <summary>Returns a registration of the same email address by another client.</summary>
    public Registration CreateCompetitor() => this with { Key = Guid.NewGuid() };
}

internal sealed record RegistrationResponse(HttpStatusCode Status, string? Location, User? User)
{
    public static readonly RegistrationResponse Taken = new(HttpStatusCode.BadRequest, Location: null, User: null);

    public bool IsRetryable => Status is HttpStatusCode.Conflict or HttpStatusCode.ServiceUnavailable;

    public static RegistrationResponse Created(User user) => new(HttpStatusCode.Created, $"/users/{user.Id}", user);
}
