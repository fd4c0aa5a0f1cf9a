using Microsoft.EntityFrameworkCore;

namespace RedisLocking.ExactlyOnce.Shop;

internal static class SqlShop
{
    public static void AddSqlShop(this IServiceCollection services, Database database, string connection)
    {
        services.AddDbContext<ShopDb>(
            (provider, options) => options.Use(database, connection).AddInterceptors(new StopInterceptor(provider.GetRequiredService<RequestStop>())));
        services.AddFencing<ShopDb>();
        services.AddMediatR(mediator => mediator.RegisterServicesFromAssemblyContaining<RegisterUser>()).AddMediatRLocking();
        services.AddControllers();
    }

    public static async Task MapSqlShopAsync(this WebApplication app)
    {
        await using (var scope = app.Services.CreateAsyncScope())
            await scope.ServiceProvider.GetRequiredService<ShopDb>().Database.EnsureCreatedAsync();

        app.MapPost("/users", [Idempotent, Locked("register:{body:email}"), Fenced<ShopDb>] (NewUser user, ShopDb db) => RegisterAsync(user, db));
        app.MapPost("/unfenced/users", [Idempotent, Locked("register:{body:email}")] (NewUser user, ShopDb db) => RegisterAsync(user, db));
        app.MapGet("/users", (string email, ShopDb db) => db.Users.Where(user => user.Email == email).ToListAsync());
        app.MapControllers();
    }

    private static async Task<IResult> RegisterAsync(NewUser user, ShopDb db)
    {
        var created = await db.RegisterAsync(user.Email);
        return created is null ? Results.BadRequest("taken") : Results.Created($"/users/{created.Id}", created);
    }

    private static DbContextOptionsBuilder Use(this DbContextOptionsBuilder options, Database database, string connection) => database switch
    {
        Database.PostgreSql => options.UseNpgsql(connection),
        Database.MySql => options.UseMySql(connection, ServerVersion.AutoDetect(connection)),
        _ => options.UseSqlite(connection),
    };
}
