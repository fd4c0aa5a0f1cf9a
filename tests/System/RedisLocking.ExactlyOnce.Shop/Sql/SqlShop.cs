using Microsoft.EntityFrameworkCore;

namespace RedisLocking.ExactlyOnce.Shop;

internal static class SqlShop
{
    public static void AddSqlShop(this IServiceCollection services, Database database, string connection)
    {
        services.AddDbContext<ShopDb>(Configure);
        services.AddScoped(provider => new UnfencedContextFactory(options => Configure(provider, options)));
        services.AddFence<ShopDb>(options =>
        {
            options.StoreAnswers = true;

            // The next holder can't terminate a paused transaction on MySQL, and the default limit would make each case wait for two minutes.
            if (database == Database.MySql)
                options.IdleLimit = TimeSpan.FromSeconds(1);
        });
        services.AddMediatR(mediator => mediator.RegisterServicesFromAssemblyContaining<RegisterUser>());
        services.AddControllers();

        void Configure(IServiceProvider provider, DbContextOptionsBuilder options) =>
            options.Use(database, connection).AddInterceptors(new StopInterceptor(provider.GetRequiredService<RequestStop>()));
    }

    public static async Task MapSqlShopAsync(this WebApplication app)
    {
        await using (var scope = app.Services.CreateAsyncScope())
            await scope.ServiceProvider.GetRequiredService<ShopDb>().Database.EnsureCreatedAsync();

        app.MapPost("/users", [Idempotent, Locked("register:{body:email}"), Fenced<ShopDb>] (NewUser user, ShopDb db) => RegisterAsync(user, db));
        app.MapPost("/unfenced/users", [Idempotent, Locked("register:{body:email}")] async (NewUser user, UnfencedContextFactory contexts) =>
        {
            await using var db = contexts.Create();
            return await RegisterAsync(user, db);
        });
        app.MapGet("/users", (string email, ShopDb db) => db.Users.Where(user => user.Email == email).ToListAsync());
        app.MapControllers();
    }

    private static async Task<IResult> RegisterAsync(NewUser user, ShopDb db)
    {
        var created = await db.RegisterAsync(user.Email);
        return created is null ? Results.BadRequest("taken") : Results.Created($"/users/{created.Id}", created);
    }

    public static DbContextOptionsBuilder Use(this DbContextOptionsBuilder options, Database database, string connection) => database switch
    {
        Database.PostgreSql => options.UseNpgsql(connection),
#if EFCORE10
        Database.MySql => options.UseMySql(connection, ServerVersion.AutoDetect(connection)),
#else
        Database.MySql => throw new NotSupportedException("MySQL needs EF Core 10. Run 'tests/run.sh efcore10'."),
#endif
        _ => options.UseSqlite(connection),
    };

    /// <summary>Creates a context whose options don't come from the container, so that <c>AddFence</c> doesn't apply to it.</summary>
    private sealed class UnfencedContextFactory(Action<DbContextOptionsBuilder> configure)
    {
        public ShopDb Create()
        {
            var options = new DbContextOptionsBuilder<ShopDb>();
            configure(options);
            return new ShopDb(options.Options);
        }
    }
}
