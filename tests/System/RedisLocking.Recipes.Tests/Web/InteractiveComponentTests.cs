using Microsoft.AspNetCore.Components;
using Microsoft.AspNetCore.Components.Rendering;
using Microsoft.AspNetCore.Components.Web;

namespace RedisLocking.Recipes.Tests.Web;

/// <summary>Runs the event handler of docs/web/forms.md in a Blazor renderer, which fails if the handler throws.</summary>
public sealed class InteractiveComponentTests(RedisServerFixture redis) : RecipeTest(redis)
{
    [Fact]
    public async Task Second_click_in_a_component_shows_a_message_instead_of_throwing()
    {
        var app = await StartAsync();
        var save = Writes.PauseNext();
        var first = RenderAsync(app);
        await save.WaitUntilReachedAsync();

        (await RenderAsync(app)).ShouldBe("This voucher is being redeemed.");
        await save.ResumeAsync();

        (await first).ShouldBe("Redeemed.");
        (await RenderAsync(app)).ShouldBe("Already redeemed.");
    }

    [Fact]
    public async Task Component_that_lost_its_lease_shows_a_message_and_saves_nothing()
    {
        var app = await StartAsync();
        var other = await StartAsync();
        var save = Writes.PauseNext();
        var first = RenderAsync(app);
        await save.WaitUntilReachedAsync();
        await RevokeAsync("voucher:1");
        (await RenderAsync(other)).ShouldBe("Redeemed.");

        await save.ResumeAsync().ShouldThrowAsync<LockLostException>();

        (await first).ShouldBe("Try again in a moment.");
    }

    private async Task<string> RenderAsync(WebApplication app)
    {
        await using var renderer = new HtmlRenderer(app.Services, Warnings);
        return await renderer.Dispatcher.InvokeAsync(async () => (await renderer.RenderComponentAsync<Voucher>()).ToHtmlString());
    }

    private sealed class Voucher(ILockProvider locks, IDbContextFactory<ShopDb> contexts) : ComponentBase
    {
        private string? _message;

        protected override Task OnInitializedAsync() => OnClickAsync(voucherId: 1);

        protected override void BuildRenderTree(RenderTreeBuilder builder) => builder.AddContent(0, _message);

        private async Task OnClickAsync(int voucherId)
        {
            #region forms-interactive
            try
            {
                await using var lease = await locks.Mutex(LockName.Format($"voucher:{voucherId}")).AcquireAsync(TimeSpan.Zero);
                _message = await lease.RunWithFenceAsync(() => RedeemAsync(voucherId));
            }
            catch (LockException exception)
            {
                _message = exception is LockConflictException ? "This voucher is being redeemed." : "Try again in a moment.";
            }
            #endregion
        }

        private async Task<string> RedeemAsync(int voucherId)
        {
            await using var db = await contexts.CreateDbContextAsync();
            if (await db.Accounts.AnyAsync(account => account.Id == voucherId && account.Balance > 0))
                return "Already redeemed.";

            await db.CreditAsync(voucherId);
            return "Redeemed.";
        }
    }
}
