using System.Reflection;
using System.Text.RegularExpressions;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.AspNetCore.Identity;
using Microsoft.AspNetCore.Routing;

namespace RedisLocking.Recipes.Tests.Web;

/// <summary>Tests the registration recipes of docs/web/forms.md on ASP.NET Core Identity.</summary>
public sealed partial class FormTests(RedisServerFixture redis) : RecipeTest(redis)
{
    private const string Page = "/Identity/Account/Register";
    private const string Email = "user@example.com";
    private const string EmailLock = $"register:{Email}";
    private const string Password = "Right-1-password";

    private readonly EphemeralDataProtectionProvider _sharedKeys = new();

    [Fact]
    public async Task Double_click_is_replayed_on_another_instance_while_another_user_registers()
    {
        var (other, form, first, save) = await PauseRegistrationAsync(MapRecipes);
        var otherForm = await OpenAsync(other);
        await otherForm.SubmitAsync(other, "other@example.com").ShouldReturnAsync(302);

        var second = form.SubmitAsync(other, Email);
        await save.ResumeAsync();

        await first.ShouldReturnAsync(302);
        (await second).ShouldBe(new(302, "", IsReplay: true));
    }

    [Fact]
    public async Task Double_click_fails_with_500_without_the_library()
    {
        UsesLibrary = false;
        var (other, form, first, save) = await PauseRegistrationAsync(app => app.MapRazorPages());

        await form.SubmitAsync(other, Email).ShouldReturnAsync(302);

        await save.ResumeAsync().ShouldThrowAsync<DbUpdateException>();
        await first.ShouldReturnAsync(500);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Second_user_with_the_same_address_waits_and_receives_the_validation_message(bool usesApi)
    {
        var (other, _, first, save) = await PauseRegistrationAsync(MapRecipes);
        var otherForm = await OpenAsync(other);
        var email = Email.ToUpperInvariant();

        var second = usesApi ? other.PostAsync("/register", JsonContent.Create(new { email, Password })) : otherForm.SubmitAsync(other, email);
        await WaitForWaiterAsync(EmailLock);
        await save.ResumeAsync();

        await first.ShouldReturnAsync(302);
        (await second).Body.ShouldContain("is already taken");
    }

    [Fact]
    public async Task Form_can_be_corrected_and_submitted_again_after_a_failure()
    {
        var app = await StartIdentityAsync(MapRecipes);
        var form = await OpenAsync(app);

        await form.SubmitAsync(app, "invalid").ShouldReturnAsync(200);
        Writes.FailNext();
        await form.SubmitAsync(app, Email).ShouldReturnAsync(500);

        (await form.SubmitAsync(app, Email)).ShouldBe(new(302, ""));
    }

    private static void MapRecipes(WebApplication app)
    {
        #region forms-razor
        app.MapRazorPages().WithStaticAssets().ForRoute("/Identity/Account/Register")
            .RequireLock("register:{form:Input.Email|trim|lower}", new LockPolicy { Wait = TimeSpan.FromSeconds(10) })
            .RequireIdempotency(new IdempotentAttribute { Key = "{form:__RequestVerificationToken}" });
        #endregion

        #region forms-api
        app.MapIdentityApi<IdentityUser>().ForRoute("/register")
            .RequireLock("register:{body:email|trim|lower}", new LockPolicy { Wait = TimeSpan.FromSeconds(10) });
        #endregion
    }

    private static async Task<Form> OpenAsync(WebApplication app)
    {
        using var browser = app.CreateClient();
        using var page = await browser.GetAsync(Page);
        var html = await page.EnsureSuccessStatusCode().Content.ReadAsStringAsync();
        var cookie = page.Headers.GetValues("Set-Cookie").Single(cookie => cookie.Contains("Antiforgery"));
        return new Form(TokenField().Match(html).Groups[1].Value, cookie.Split(';')[0]);
    }

    [GeneratedRegex("__RequestVerificationToken\"[^>]* value=\"([^\"]+)")]
    private static partial Regex TokenField();

    private async Task<(WebApplication Other, Form Form, Task<Response> First, PausedWrite Save)> PauseRegistrationAsync(Action<WebApplication> map)
    {
        var app = await StartIdentityAsync(map);
        var other = await StartIdentityAsync(map);
        var form = await OpenAsync(app);
        var save = Writes.PauseNext();
        var first = form.SubmitAsync(app, Email);
        await save.WaitUntilReachedAsync();
        return (other, form, first, save);
    }

    private async Task<WebApplication> StartIdentityAsync(Action<WebApplication> map)
    {
        var app = await StartAsync(map, builder =>
        {
            builder.Services.AddDbContext<UsersDb>(options => options.UseSqlite(GetSqliteConnectionString("users")));
            builder.Services.AddIdentityApiEndpoints<IdentityUser>().AddEntityFrameworkStores<UsersDb>().AddDefaultUI();
            builder.Services.AddRazorPages().AddApplicationPart(Assembly.Load("Identity"));
            builder.Services.AddSingleton<IDataProtectionProvider>(_sharedKeys);
        });
        await using var scope = app.Services.CreateAsyncScope();
        await scope.ServiceProvider.GetRequiredService<UsersDb>().Database.EnsureCreatedAsync();
        return app;
    }

    private sealed record Form(string Token, string Cookie)
    {
        public Task<Response> SubmitAsync(WebApplication app, string email)
        {
            var fields = new Dictionary<string, string>
            {
                ["Input.Email"] = email,
                ["Input.Password"] = Password,
                ["Input.ConfirmPassword"] = Password,
                ["__RequestVerificationToken"] = Token,
            };
            return app.PostAsync(Page, new FormUrlEncodedContent(fields), ("Cookie", Cookie));
        }
    }
}
