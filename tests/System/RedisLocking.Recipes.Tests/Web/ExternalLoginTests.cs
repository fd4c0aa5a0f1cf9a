using Microsoft.AspNetCore.Identity;

namespace RedisLocking.Recipes.Tests.Web;

/// <summary>Tests the recipe of docs/web/forms.md that creates a user at the first sign-in.</summary>
public sealed class ExternalLoginTests(RedisServerFixture redis) : RecipeTest(redis)
{
    private const string Email = "user@example.com";

    private static readonly UserLoginInfo Login = new("Contoso", providerKey: "42", providerDisplayName: null);

    [Fact]
    public async Task Concurrent_first_sign_ins_receive_the_same_user()
    {
        var app = await StartIdentityAsync();
        var other = await StartIdentityAsync();
        var save = Writes.PauseNext();
        var first = SignInAsync(app, Login, Email);
        await save.WaitUntilReachedAsync();

        var second = SignInAsync(other, Login, " User@Example.com");
        await WaitForWaiterAsync($"register:{Email}");
        await save.ResumeAsync();

        var userId = (await first).ShouldNotBeNull().Id;
        (await second).ShouldNotBeNull().Id.ShouldBe(userId);
        (await SignInAsync(other, Login, "changed@example.com")).ShouldNotBeNull().Id.ShouldBe(userId);
    }

    [Fact]
    public async Task Login_is_not_linked_to_another_account_with_the_same_address()
    {
        var app = await StartIdentityAsync();
        (await SignInAsync(app, Login, Email)).ShouldNotBeNull();

        (await SignInAsync(app, new UserLoginInfo("Fabrikam", providerKey: "7", providerDisplayName: null), Email)).ShouldBeNull();
    }

    [Fact]
    public async Task Failure_between_the_two_saves_leaves_no_user_and_the_next_sign_in_succeeds()
    {
        var app = await StartIdentityAsync();
        var save = Writes.PauseNext();
        var first = SignInAsync(app, Login, Email);
        await save.WaitUntilReachedAsync();

        Writes.FailNext();
        await save.ResumeAsync();
        await Should.ThrowAsync<IOException>(first);

        (await SignInAsync(app, Login, Email)).ShouldNotBeNull();
    }

    #region forms-external-login
    private static async Task<IdentityUser?> GetOrCreateUserAsync(UserLoginInfo login, string email, UserManager<IdentityUser> users, UsersDb db)
    {
        if (await users.FindByLoginAsync(login.LoginProvider, login.ProviderKey) is { } returningUser)
            return returningUser;

        var name = LockTemplate.Parse("register:{email|trim|lower}").Format(email);
        return await db.RunLockedAsync(name, TimeSpan.FromSeconds(10), async stop =>
        {
            if (await users.FindByLoginAsync(login.LoginProvider, login.ProviderKey) is { } createdUser)
                return createdUser;   // A concurrent request has created the user.

            var user = new IdentityUser(email) { Email = email };
            await using var transaction = await db.Database.BeginTransactionAsync(stop);
            var result = await users.CreateAsync(user);
            if (result.Succeeded)
                result = await users.AddLoginAsync(user, login);
            if (!result.Succeeded)
                return null;

            await transaction.CommitAsync(stop);
            return user;
        });
    }
    #endregion

    private static async Task<IdentityUser?> SignInAsync(WebApplication app, UserLoginInfo login, string email)
    {
        await using var scope = app.Services.CreateAsyncScope();
        var services = scope.ServiceProvider;
        return await GetOrCreateUserAsync(login, email, services.GetRequiredService<UserManager<IdentityUser>>(), services.GetRequiredService<UsersDb>());
    }

    private async Task<WebApplication> StartIdentityAsync()
    {
        var app = await StartAsync(configure: builder =>
        {
            builder.Services.AddDbContext<UsersDb>(options => options.UseSqlite(GetSqliteConnectionString("users")));
            builder.Services.AddIdentityCore<IdentityUser>().AddEntityFrameworkStores<UsersDb>();
            builder.AddFence<UsersDb>();
        });
        await using var scope = app.Services.CreateAsyncScope();
        await scope.ServiceProvider.GetRequiredService<UsersDb>().Database.EnsureCreatedAsync();
        return app;
    }
}
