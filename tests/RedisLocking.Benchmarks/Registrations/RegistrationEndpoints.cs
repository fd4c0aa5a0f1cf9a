using MediatR;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;

namespace RedisLocking.Benchmarks.Registrations;

/// <summary>Maps an endpoint for each <see cref="RegistrationWork"/>. It returns 204 if the address was unused, and otherwise 400.</summary>
internal static class RegistrationEndpoints
{
    public const string Template = "register:{body:email|trim|lower}";

    public static string GetPath(RegistrationWork work) => $"/{work}";

    public static void MapWithAttributes(IEndpointRouteBuilder app)
    {
        Map(app, RegistrationWork.Endpoint, [Locked(Template)] (User user, ShopDb db) => RespondAsync(RegisterAsync(user, db)));
        Map(app, RegistrationWork.MediatR, (User user, ISender sender) => RespondAsync(sender.Send(new LockedRegisterUser(user.Email))));
        Map(app, RegistrationWork.TransactionBehavior, (User user, ISender sender) => RespondAsync(sender.Send(new LockedAddUser(user.Email))));
        Map(app, RegistrationWork.ThreeRows, [Locked(Template)] (User user, ShopDb db) => RespondAsync(RegisterAndSubscribeAsync(user, db)));
        Map(app, RegistrationWork.ReadOnly, [Locked(Template)] (User user, ShopDb db) => RespondAsync(IsUnusedAsync(user, db)));
    }

    public static void MapWithManualLock(IEndpointRouteBuilder app, ManualLock manualLock)
    {
        Map(app, RegistrationWork.Endpoint, (User user, ShopDb db) => RunAsync(user, db, () => RegisterAsync(user, db)));
        Map(app, RegistrationWork.MediatR, (User user, ShopDb db, ISender sender) => RunAsync(user, db, () => sender.Send(new RegisterUser(user.Email))));
        Map(
            app,
            RegistrationWork.TransactionBehavior,
            (User user, ShopDb db, ISender sender) => RunAsync(user, db, () => sender.Send(new AddUser(user.Email))));
        Map(app, RegistrationWork.ThreeRows, (User user, ShopDb db) => RunAsync(user, db, () => RegisterAndSubscribeAsync(user, db)));
        Map(app, RegistrationWork.ReadOnly, (User user, ShopDb db) => RunAsync(user, db, () => IsUnusedAsync(user, db)));

        Task<IResult> RunAsync(User user, ShopDb db, Func<Task<bool>> work) => RespondAsync(manualLock.RunAsync(user, db, work));
    }

    public static void MapIdempotentInsert(IEndpointRouteBuilder app) =>
        Map(app, RegistrationWork.Insert, [Idempotent(RequireKey = true)] (User user, ShopDb db) => InsertAsync(user, db));

    public static void MapInsert(IEndpointRouteBuilder app) => Map(app, RegistrationWork.Insert, (User user, ShopDb db) => InsertAsync(user, db));

    public static async Task<IResult> RespondAsync(Task<bool> wasUnused) => await wasUnused ? Results.NoContent() : Results.BadRequest();

    public static async Task<bool> RegisterAsync(User user, ShopDb db)
    {
        if (await db.IsRegisteredAsync(user.Email))
            return false;

        db.Add(new User(0, user.Email));
        await db.SaveChangesAsync();
        return true;
    }

    private static void Map(IEndpointRouteBuilder app, RegistrationWork work, Delegate handler) => app.MapPost(GetPath(work), handler);

    private static async Task<bool> IsUnusedAsync(User user, ShopDb db) => !await db.IsRegisteredAsync(user.Email);

    private static async Task<IResult> InsertAsync(User user, ShopDb db)
    {
        db.Add(new User(0, user.Email));
        await db.SaveChangesAsync();
        return Results.NoContent();
    }

    private static async Task<bool> RegisterAndSubscribeAsync(User user, ShopDb db)
    {
        if (await db.IsRegisteredAsync(user.Email))
            return false;

        db.AddRange(new User(0, user.Email), new Subscription(0, user.Email, "news"), new Subscription(0, user.Email, "offers"));
        await db.SaveChangesAsync();
        return true;
    }
}
