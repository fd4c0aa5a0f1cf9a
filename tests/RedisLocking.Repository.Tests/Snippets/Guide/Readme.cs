using MediatR;
using Microsoft.AspNetCore.Builder;
using static RedisLocking.Repository.Tests.Snippets.Guide.ReadersCode;

namespace RedisLocking.Repository.Tests.Snippets.Guide;

/// <summary>The opening examples of the README, which are excerpts of complete programs in the documentation.</summary>
internal static class Readme
{
    public static void Map(WebApplication app)
    {
        #region readme-endpoint
        app.MapPost("/users", [Locked("register:{body:email|trim|lower}")] (User user, ShopDb db) => RegisterAsync(user, db));
        #endregion
    }

    private static Task<int> RegisterAsync(User user, ShopDb db)
    {
        db.Add(user);
        return db.SaveChangesAsync();
    }

    internal sealed record User(int Id, string? Email);

    #region readme-request
    [Locked("register:{Email|trim|lower}")]
    public sealed record RegisterUser(string Email) : IRequest<bool>;
    #endregion
}
