using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.EntityFrameworkCore;
using RedisLocking.Benchmarks.Registrations;
using static RedisLocking.Benchmarks.Registrations.RegistrationEndpoints;

namespace RedisLocking.Benchmarks.Conflicts;

/// <summary>Maps a registration that doesn't wait for its lock, and a purchase that does. Both return 204 if they saved.</summary>
internal static class ConflictEndpoints
{
    public const string UsersPath = "/users";

    private const string PurchaseRoute = "/buy/{id}";

    public static string GetPurchasePath(int productId) => $"/buy/{productId}";

    public static void MapWithAttributes(IEndpointRouteBuilder app)
    {
        app.MapPost(UsersPath, [Locked(Template)] (User user, ShopDb db) => RespondAsync(RegisterAsync(user, db)));
        app.MapPost(PurchaseRoute, [Locked("product:{id}", WaitMilliseconds = 30_000)] async (int id, ShopDb db) =>
        {
            await SellAsync(id, db);
            return Results.NoContent();
        });
    }

    public static void MapWithManualLock(IEndpointRouteBuilder app, RegistrationGuard guard, ManualLock manualLock)
    {
        if (guard == RegistrationGuard.InsertOnConflict)
            app.MapPost(UsersPath, (User user, ShopDb db) => RespondAsync(InsertIfUnusedAsync(user, db)));
        else
            app.MapPost(UsersPath, (User user, ShopDb db) => RespondAsync(manualLock.TryRunAsync(user, db, () => RegisterAsync(user, db))));

        Func<int, ShopDb, Task> sell = guard == RegistrationGuard.RowLock ? SellWithRowLockAsync : SellAsync;
        app.MapPost(PurchaseRoute, async (int id, ShopDb db) =>
        {
            await manualLock.RunForProductAsync(id, db, () => sell(id, db));
            return Results.NoContent();
        });
    }

    private static async Task<bool> InsertIfUnusedAsync(User user, ShopDb db)
    {
        var rows = await db.Database.ExecuteSqlAsync($"""INSERT INTO "Users" ("Email") VALUES ({user.Email}) ON CONFLICT DO NOTHING""");
        return rows == 1;
    }

    private static async Task SellAsync(int id, ShopDb db)
    {
        var product = await db.Products.FindAsync(id);
        product!.Sold++;
        await db.SaveChangesAsync();
    }

    private static async Task SellWithRowLockAsync(int id, ShopDb db)
    {
        var products = await db.Products.FromSql($"""SELECT * FROM "Products" WHERE "Id" = {id} FOR UPDATE""").ToListAsync();
        products[0].Sold++;
        await db.SaveChangesAsync();
    }
}
