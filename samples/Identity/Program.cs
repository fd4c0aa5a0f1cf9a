using System.Security.Claims;
using Microsoft.AspNetCore.Identity;
using Microsoft.AspNetCore.Identity.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore;
using RedisLocking;

var builder = WebApplication.CreateBuilder(args);
var settings = builder.Configuration;
builder.WebHost.UseStaticWebAssets();
builder.Services.AddDbContext<AccountsDb>(options => options.UseSqlite(settings.GetConnectionString("Sqlite") ?? "Data Source=accounts.db"));
builder.Services.AddIdentityApiEndpoints<IdentityUser>().AddEntityFrameworkStores<AccountsDb>().AddDefaultUI();
builder.Services.Configure<SecurityStampValidatorOptions>(settings.GetSection("Cookie"));

builder.AddRedisLocks();
builder.AddFence<AccountsDb>(); // The database rejects the writes of an instance that has lost its lock.
if (string.IsNullOrEmpty(settings.GetConnectionString("Redis")))
    builder.Services.AddInMemoryLocking(); // Sufficient for a single application instance.

var app = builder.Build();
using (var scope = app.Services.CreateScope())
    scope.ServiceProvider.GetRequiredService<AccountsDb>().Database.EnsureCreated();

// The API and the form acquire the same lock for an email address. If the address is missing, Identity's validation returns its usual error.
var inTurn = new LockPolicy { Wait = TimeSpan.FromSeconds(10) };
app.MapIdentityApi<IdentityUser>().ForRoute("/register").RequireLock("register:{body:email|trim|lower}", inTurn);

// The second click of a double click sends the same antiforgery token, and receives the response to the first.
app.MapRazorPages().ForRoute("/Identity/Account/Register")
    .RequireLock("register:{form:Input.Email|trim|lower}", inTurn)
    .RequireIdempotency(new IdempotentAttribute { Key = "{form:__RequestVerificationToken}" });

// If the cookie is older than 30 minutes, Identity loads the user before the lock. The fence reloads it, so no parallel update fails.
var favorites = app.MapGroup("/favorites").RequireAuthorization();
favorites.MapPost("/{item}", async (string item, ClaimsPrincipal principal, UserManager<IdentityUser> users) =>
{
    var user = await users.GetUserAsync(principal);
    var result = await users.AddClaimAsync(user!, new Claim("favorite", item));
    return result.Succeeded ? Results.NoContent() : Results.Conflict(result.Errors);
}).RequireLock("user:{claim:sub}", inTurn);
favorites.MapGet("", async (ClaimsPrincipal principal, UserManager<IdentityUser> users) =>
{
    var user = await users.GetUserAsync(principal);
    var claims = await users.GetClaimsAsync(user!);
    return claims.Select(claim => claim.Value);
});

app.UseStaticFiles();
app.MapGet("/", (AccountsDb db) => db.Users.Select(user => user.Email).ToListAsync());
app.Run();

internal sealed class AccountsDb(DbContextOptions<AccountsDb> options) : IdentityDbContext(options);
