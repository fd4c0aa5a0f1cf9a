using System.ComponentModel.DataAnnotations;
using System.Net;
using System.Security.Claims;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Identity;
using Microsoft.AspNetCore.Identity.EntityFrameworkCore;
using Microsoft.AspNetCore.TestHost;
using Microsoft.Extensions.Logging;
using RedisLocking.TestSupport;

namespace RedisLocking.EntityFrameworkCore.Tests.Reloading;

/// <summary>Verifies that a reloaded Identity user is saved with its current stamp, and that every other concurrency token still rejects the save.</summary>
[Tier.Unit]
public sealed class IdentityStampTests(Databases databases) : IAsyncLifetime
{
    private const string FormStamp = "first stamp";

    private WebApplication _app = null!;

    public async ValueTask InitializeAsync()
    {
        var database = await databases.NewAsync(Provider.Sqlite);
        var builder = WebApplication.CreateSlimBuilder();
        builder.WebHost.UseTestServer();
        builder.Logging.ClearProviders();
        builder.Services.AddDbContext<AccountsDb>(database.Configure).AddRedisLocks().AddInMemoryLocking().AddFence<AccountsDb>();
        builder.Services.AddIdentityApiEndpoints<Member>().AddEntityFrameworkStores<AccountsDb>();
        builder.Services.AddAuthorization().AddDataProtection().UseEphemeralDataProtectionProvider();

        // Identity validates every cookie, as it does by default for one that is 30 minutes old.
        builder.Services.Configure<SecurityStampValidatorOptions>(options => options.ValidationInterval = TimeSpan.Zero);
        _app = builder.Build();
        await UseAsync(async request =>
        {
            await request.Db.Database.EnsureCreatedAsync();
            request.Db.Add(new Member { Id = "ada", UserName = "ada", SecurityStamp = "secure", ConcurrencyStamp = FormStamp });
            request.Db.AddRange(new IdentityRole("editor"), new Product { Id = 1 });
            return await request.Db.SaveChangesAsync();
        });
    }

    public ValueTask DisposeAsync() => _app.DisposeAsync();

    [Fact]
    public async Task Every_parallel_update_is_stored_after_cookie_validation_has_loaded_the_user()
    {
        const int RequestCount = 4;
        var authenticatedCount = 0;
        var allAreAuthenticated = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _app.UseWhen(http => http.Request.Path == "/visits", branch => branch.Use(async (http, next) =>
        {
            if (Interlocked.Increment(ref authenticatedCount) == RequestCount)
                allAreAuthenticated.SetResult();
            await allAreAuthenticated.Task.WithTestTimeout();
            await next(http);
        }));
        _app.MapPost("/login", async (SignInManager<Member> signIn, AccountsDb db) => await signIn.SignInAsync(db.Users.Single(), isPersistent: false));
        _app.MapPost("/visits", [Locked("user:{claim:sub}", WaitMilliseconds = 60_000)] async (ClaimsPrincipal principal, UserManager<Member> users) =>
        {
            var member = await users.GetUserAsync(principal);
            member!.Visits++;
            return (await users.UpdateAsync(member)).ToString();
        }).RequireAuthorization();
        await _app.StartAsync();
        using var browser = _app.GetTestClient();
        using var login = await browser.PostAsync("/login", content: null);
        browser.DefaultRequestHeaders.Add("Cookie", login.Headers.GetValues("Set-Cookie").Single().Split(';')[0]);

        var responses = await Task.WhenAll(Enumerable.Range(0, RequestCount).Select(_ => browser.PostAsync("/visits", content: null)));

        (await Task.WhenAll(responses.Select(response => response.Content.ReadAsStringAsync()))).ShouldAllBe(result => result == "Succeeded");
        (await ReadMemberAsync()).Visits.ShouldBe(RequestCount);
    }

    [Fact]
    public async Task Locked_command_updates_a_user_that_was_loaded_before_another_update()
    {
        var isAccepted = await UseAsync(async request =>
        {
            await request.Db.Users.LoadAsync();
            await UseAsync(other => other.SetMottoAsync("first"));
            return await request.SetMottoAsync("second");
        });

        isAccepted.ShouldBeTrue();
        (await ReadMemberAsync()).Motto.ShouldBe("second");
    }

    [Fact]
    public async Task Outdated_stamp_of_a_form_is_rejected_if_the_handler_compares_it()
    {
        var isAccepted = await UseAsync(async request =>
        {
            await request.Db.Users.LoadAsync();
            await UseAsync(other => other.SetMottoAsync("first"));
            return await request.SetMottoAsync("outdated", FormStamp);
        });

        isAccepted.ShouldBeFalse();
        (await ReadMemberAsync()).Motto.ShouldBe("first");
    }

    [Fact]
    public async Task Outdated_stamp_of_a_form_is_rejected_if_the_sender_sets_it_as_the_original_value()
    {
        await UseAsync(other => other.SetMottoAsync("first"));

        var isAccepted = await UseAsync(async request =>
        {
            var member = await request.Db.Users.SingleAsync();
            request.Db.Entry(member).Property(user => user.ConcurrencyStamp).OriginalValue = FormStamp;
            return await request.SetMottoAsync("outdated");
        });

        isAccepted.ShouldBeFalse();
        (await ReadMemberAsync()).Motto.ShouldBe("first");
    }

    [Theory]
    [InlineData(typeof(IdentityRole), nameof(IdentityRole.ConcurrencyStamp))]
    [InlineData(typeof(Product), nameof(Product.ConcurrencyStamp))]
    [InlineData(typeof(Member), nameof(Member.PhoneNumber))]
    public async Task Save_is_rejected_after_a_reload_has_replaced_any_other_concurrency_token(Type type, string token)
    {
        var failure = await UseAsync(async request =>
        {
            LoadEntity(request.Db);
            await UseAsync(other => SetTokenAsync(other.Db, "first"));
            return await Record.ExceptionAsync(() => request.RunLockedAsync(() => SetTokenAsync(request.Db, "outdated")));
        });

        failure.ShouldBeAssignableTo<DbUpdateConcurrencyException>()!.Message.ShouldContain("a concurrency token has changed");

        object LoadEntity(AccountsDb db) => db.Users.AsEnumerable().Concat<object>(db.Roles).Concat(db.Products).Single(type.IsInstanceOfType);

        Task<int> SetTokenAsync(AccountsDb db, string value)
        {
            db.Entry(LoadEntity(db)).Property(token).CurrentValue = value;
            return db.SaveChangesAsync();
        }
    }

    [Fact]
    public async Task Edit_is_rejected_if_middleware_has_compared_a_version_that_changes_before_the_lock()
    {
        var isCompared = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var otherIsStored = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _app.Use(async (http, next) =>
        {
            var product = await http.RequestServices.GetRequiredService<AccountsDb>().Products.SingleAsync();
            if (http.Request.Query["version"] != product.ConcurrencyStamp)
            {
                http.Response.StatusCode = StatusCodes.Status412PreconditionFailed;
                return;
            }

            if (isCompared.TrySetResult())
                await otherIsStored.Task.WithTestTimeout();
            await next(http);
        });
        _app.MapPut("/products/{id}", [Locked("product:{id}")] async (int id, string name, AccountsDb db) =>
        {
            var product = await db.Products.SingleAsync(row => row.Id == id);
            product.Name = name;
            product.ConcurrencyStamp = "1";
            await db.SaveChangesAsync();
        });
        await _app.StartAsync();
        using var client = _app.GetTestClient();

        var outdated = client.PutAsync("/products/1?version=0&name=outdated", content: null);
        await isCompared.Task.WithTestTimeout();
        (await client.PutAsync("/products/1?version=0&name=first", content: null)).EnsureSuccessStatusCode();
        otherIsStored.SetResult();

        (await outdated).StatusCode.ShouldBe(HttpStatusCode.Conflict);
        (await UseAsync(request => request.Db.Products.SingleAsync())).Name.ShouldBe("first");
    }

    private Task<Member> ReadMemberAsync() => UseAsync(request => request.Db.Users.SingleAsync());

    private async Task<T> UseAsync<T>(Func<Request, Task<T>> use)
    {
        await using var scope = _app.Services.CreateAsyncScope();
        return await use(new Request(scope.ServiceProvider));
    }

    internal sealed class Member : IdentityUser
    {
        public string Motto { get; set; } = "";

        public int Visits { get; set; }

        // An override is still Identity's property.
        public override string? ConcurrencyStamp { get; set; }
    }

    internal sealed class Product
    {
        public int Id { get; set; }

        public string Name { get; set; } = "Lamp";

        [ConcurrencyCheck]
        public string ConcurrencyStamp { get; set; } = "0";
    }

    internal sealed class AccountsDb(DbContextOptions<AccountsDb> options) : IdentityDbContext<Member>(options)
    {
        public DbSet<Product> Products => Set<Product>();

        protected override void OnModelCreating(ModelBuilder builder)
        {
            base.OnModelCreating(builder);
            builder.Entity<Member>().Property(member => member.PhoneNumber).IsConcurrencyToken();
        }
    }

    [Locked("account")]
    private sealed record Edit;

    private sealed class Request(IServiceProvider scope)
    {
        public AccountsDb Db => scope.GetRequiredService<AccountsDb>();

        public Task<T> RunLockedAsync<T>(Func<Task<T>> handler) => scope.GetRequiredService<IMessageLocks>().RunAsync(new Edit(), scope, _ => handler());

        public Task<bool> SetMottoAsync(string motto, string? expectedStamp = null) => RunLockedAsync(async () =>
        {
            var users = scope.GetRequiredService<UserManager<Member>>();
            var member = await users.FindByIdAsync("ada");
            if (expectedStamp is not null && expectedStamp != member!.ConcurrencyStamp)
                return false;

            member!.Motto = motto;
            return (await users.UpdateAsync(member)).Succeeded;
        });
    }
}
