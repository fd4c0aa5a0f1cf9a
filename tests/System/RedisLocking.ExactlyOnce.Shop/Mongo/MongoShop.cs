using MongoDB.Driver;

namespace RedisLocking.ExactlyOnce.Shop;

internal static class MongoShop
{
    public static void AddMongoShop(this IServiceCollection services, string connection)
    {
        var database = new MongoClient(connection).GetDatabase("shop");
        services.AddSingleton(database.GetCollection<User>("users")).AddMongoFencing(_ => database);
    }

    public static void MapMongoShop(this WebApplication app)
    {
        app.MapPost("/users", RegisterAsync);
        app.MapGet("/users", (string email, IMongoCollection<User> users) => users.Find(user => user.Email == email).ToListAsync());
    }

    [Idempotent, Locked("register:{body:email}")]
    private static async Task<IResult> RegisterAsync(
        NewUser user,
        ILockLease lease,
        HttpContext context,
        IMongoCollection<User> users,
        MongoFence fence,
        MongoAnswerStore responseStore,
        RequestStop stop)
    {
        await stop.StopIfAtAsync(StopPoint.AfterLock);
        using var session = await users.Database.Client.StartSessionAsync();
        var result = await session.WithTransactionAsync(async (_, ct) =>
        {
            await fence.GuardAsync(session, lease, ct);
            var isTaken = await users.Find(session, other => other.Email == user.Email).AnyAsync(ct);
            if (isTaken)
                return Results.BadRequest("taken");

            await stop.StopIfAtAsync(StopPoint.AfterRead);
            var created = User.Create(user.Email);
            await users.InsertOneAsync(session, created, cancellationToken: ct);
            var stored = await context.KeepAnswerAsync(
                Results.Created($"/users/{created.Id}", created), response => responseStore.KeepAsync(session, response, ct));
            await stop.StopIfAtAsync(StopPoint.BeforeCommit);
            return stored;
        });
        await stop.StopIfAtAsync(StopPoint.AfterCommit);
        return result;
    }
}
