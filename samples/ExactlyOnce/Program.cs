using Microsoft.EntityFrameworkCore;
using RedisLocking;

var builder = WebApplication.CreateBuilder(args);
var settings = builder.Configuration;

if (settings.GetConnectionString("Postgres") is { Length: > 0 } postgres)
    builder.Services.AddDbContext<ShopDb>(options => options.UseNpgsql(postgres));
else
    builder.Services.AddDbContext<ShopDb>(options => options.UseSqlite(settings.GetConnectionString("Sqlite") ?? "Data Source=shop.db"));

builder.AddRedisLocks();
builder.AddFence<ShopDb>(options => options.StoreAnswers = true);
if (string.IsNullOrEmpty(settings.GetConnectionString("Redis")))
    builder.Services.AddInMemoryLocking(); // Sufficient for a single application instance.

var app = builder.Build();
using (var scope = app.Services.CreateScope())
    scope.ServiceProvider.GetRequiredService<ShopDb>().Database.EnsureCreated();

// [Idempotent] replays the first response for a duplicate request. [Locked] allows one request at a time for each email address, across all application
// instances. [Fenced] commits the user and the response together, and rejects that commit if the instance has lost its lock.
app.MapPost("/users", [Idempotent, Locked("register:{body:email|trim|lower}", WaitMilliseconds = 5000), Fenced<ShopDb>] async (NewUser request, ShopDb db) =>
{
    if (request.Email?.Trim().ToLowerInvariant() is not { Length: > 0 } email)
        return Results.Problem("An email address is required.", statusCode: 400);
    if (await db.Users.AnyAsync(user => user.Email == email))
        return Results.Problem("This email address is already registered.", statusCode: 409);

    var user = new User { Email = email };
    db.Add(user);
    await db.SaveChangesAsync();
    return Results.Created($"/users/{user.Id}", user);
});

app.MapGet("/users", (ShopDb db) => db.Users.ToListAsync());
app.MapGet("/users/{id}", async (int id, ShopDb db) => await db.Users.FindAsync(id) is { } user ? Results.Ok(user) : Results.NotFound());
app.Run();

internal sealed record NewUser(string? Email);

// A real application should add a unique index on Email. This sample omits it to show that it doesn't depend on one.
internal sealed class User
{
    public int Id { get; set; }

    public required string Email { get; set; }
}

internal sealed class ShopDb(DbContextOptions<ShopDb> options) : DbContext(options)
{
    public DbSet<User> Users => Set<User>();
}
