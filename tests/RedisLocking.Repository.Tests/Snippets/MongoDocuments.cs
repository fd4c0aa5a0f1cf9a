using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using MongoDB.Bson;
using MongoDB.Bson.Serialization.Attributes;
using MongoDB.Driver;

namespace RedisLocking.Repository.Tests.Snippets;

/// <summary>Contains the snippets for docs/fencing/mongodb.md.</summary>
internal static class MongoDocuments
{
    public static void Register(IHostApplicationBuilder builder, IMongoClient client)
    {
        #region mongodb-start
        builder.AddRedisLocks();
        builder.Services.AddSingleton(client.GetDatabase("shop")).AddMongoFencing();
        #endregion
    }

    public static void Map(WebApplication app, IMongoClient client, IMongoCollection<User> users)
    {
        #region mongodb-transaction
        app.MapPost("/users", [Idempotent, Locked("register:{body:email|trim|lower}")] async (
            User user, ILockLease lease, HttpContext context, MongoFence fence, MongoAnswerStore responseStore) =>
        {
            var email = user.Email.Trim().ToLowerInvariant();
            using var session = await client.StartSessionAsync();
            return await session.WithTransactionAsync(async (_, ct) =>
            {
                await fence.GuardAsync(session, lease, ct);
                if (await users.Find(session, u => u.Email == email).AnyAsync(ct))
                    return Results.Conflict();
                await users.InsertOneAsync(session, user with { Email = email }, cancellationToken: ct);
                return await context.KeepAnswerAsync(Results.Created(), response => responseStore.KeepAsync(session, response, ct));
            });
        });
        #endregion
    }

    public static async Task SellAsync(IMongoCollection<Product> products, ILockLease lease, int id)
    {
        #region mongodb-document
        var product = await products.FindFencedAsync(lease, p => p.Id == id);
        if (product is { Stock: > 0 })
            await products.UpdateFencedAsync(lease, p => p.Id == id, Builders<Product>.Update.Set(p => p.Stock, product.Stock - 1));
        #endregion
    }

    public sealed record User(ObjectId Id, string Email);

    [BsonIgnoreExtraElements]
    public sealed record Product(int Id, int Stock);
}
