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
    builder.Services.AddInMemoryLocking(); // Enough for one server.

var app = builder.Build();
using (var scope = app.Services.CreateScope())
    scope.ServiceProvider.GetRequiredService<ShopDb>().Database.EnsureCreated();

// Idempotent: a repeated request gets the first answer.
// Locked: one request at a time for each address, on all servers.
// Fenced: the user and the answer are one commit, which a server that has lost its lock cannot make.
app.MapPost("/users", [Idempotent, Locked("register:{body:email|trim|lower}", WaitMilliseconds = 5000), Fenced<ShopDb>] async (NewUser request, ShopDb db) =>
{
    if (request.Email?.Trim().ToLowerInvariant() is not { Length: > 0 } email)
        return Results.Problem("The address is missing.", statusCode: 400);
    if (await db.Users.AnyAsync(user => user.Email == email))
        return Results.Problem("This address is registered already.", statusCode: 409);

    var user = new User { Email = email };
    db.Add(user);
    await db.SaveChangesAsync();
    return Results.Created($"/users/{user.Id}", user);
});

app.MapGet("/users", (ShopDb db) => db.Users.ToListAsync());
app.MapGet("/users/{id}", async (int id, ShopDb db) => await db.Users.FindAsync(id) is { } user ? Results.Ok(user) : Results.NotFound());
app.Run();

internal sealed record NewUser(string? Email);

// A real application adds a unique index on Email. This one has none, to show that it does not depend on it.
internal sealed class User
{
    public int Id { get; set; }

    public required string Email { get; set; }
}

internal sealed class ShopDb(DbContextOptions<ShopDb> options) : DbContext(options)
{
    public DbSet<User> Users => Set<User>();
}
