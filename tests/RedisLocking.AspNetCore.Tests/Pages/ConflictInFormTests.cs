using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using RedisLocking.AspNetCore.Tests.Hosting;
using RedisLocking.AspNetCore.Tests.Values;

namespace RedisLocking.AspNetCore.Tests.Pages;

/// <summary>Tests the page that a browser receives if a form submission has a lock conflict.</summary>
[Tier.Unit]
public sealed class ConflictInFormTests
{
    private const string TryAgain = "Try again in a moment.";

    private static readonly LockedAttribute InForm = new("{form:Name}") { ShowConflictInForm = true };

    [Fact]
    public async Task Razor_page_redisplays_its_input_after_a_conflict_and_can_be_resubmitted_with_AtMostOnce()
    {
        await using var app = await TestApp.StartBareAsync(
            app => app.MapRazorPages().RequireLock(InForm)
                .RequireIdempotency(new IdempotencyPolicy { Key = "{form:__RequestVerificationToken}", AtMostOnce = true }),
            services => OnlyPages.Add("/Join")(services.AddRedisLocksWithTestProvider().AddSingleton<SeenValue>()));
        var form = await BrowserForm.OpenAsync(app, "join");

        var page = await ShouldConflictAsync(app, form);

        page.ShouldContain($"{TryAgain}</li>");
        page.ShouldContain("value=\"ann\"");
        app.Services.GetRequiredService<SeenValue>().Value.ShouldBeNull("the handler must not have run");

        // The lock is now free, and the conflict hasn't used up the idempotency key.
        (await form.SendAsync("ann")).StatusCode.ShouldBe(HttpStatusCode.Redirect);
    }

    [Fact]
    public async Task Blazor_page_displays_a_conflict_without_running_its_handler()
    {
        await using var app = await StartBlazorAsync(app => app.MapRazorComponents<Club>().ForRoute("/club").RequireLock(InForm));

        var page = await ShouldConflictAsync(app, await BrowserForm.OpenAsync(app, "club"));

        page.ShouldContain($"{TryAgain}</p>");
        page.ShouldContain("nothing yet");
    }

    [Theory]
    [InlineData("/not-found", TryAgain)]
    [InlineData("/error", "own page")]
    public async Task Conflict_uses_the_status_code_page_unless_it_is_a_not_found_page(string statusPage, string shown)
    {
        await using var app = await StartBlazorAsync(app =>
        {
            app.UseStatusCodePagesWithReExecute(statusPage);
            app.Map(statusPage, () => "own page");
            app.MapRazorComponents<Club>().ForRoute("/club").RequireLock("{form:Name}");
        });

        (await ShouldConflictAsync(app, await BrowserForm.OpenAsync(app, "club"))).ShouldContain(shown);
    }

    [Fact]
    public async Task Startup_fails_if_an_endpoint_does_not_support_ShowConflictInForm()
    {
        var failure = await Should.ThrowAsync<InvalidOperationException>(() => StartBlazorAsync(app =>
        {
            app.MapPost("/", () => { }).RequireLock(new LockedAttribute("a") { ShowConflictInForm = true });
            app.MapRazorComponents<Club>().ForRoute("/club").RequireLock(new LockedAttribute("a") { ShowConflictInForm = true });
        }));

        failure.Message.ShouldContain("works only on a Razor Page or a Blazor page");
        failure.Message.ShouldContain("Add Methods = [\"POST\"].");
    }

    private static Task<TestApp> StartBlazorAsync(Action<WebApplication> map) =>
        TestApp.StartBareAsync(app => map((WebApplication)app.UseAntiforgery()), services => services.AddRedisLocksWithTestProvider().AddRazorComponents());

    private static async Task<string> ShouldConflictAsync(TestApp app, BrowserForm form)
    {
        await using var held = await app.Locks.Mutex("ann").AcquireAsync(TimeSpan.Zero);
        using var response = await form.SendAsync("ann");
        response.StatusCode.ShouldBe(HttpStatusCode.Conflict);
        return await response.Content.ReadAsStringAsync();
    }
}
