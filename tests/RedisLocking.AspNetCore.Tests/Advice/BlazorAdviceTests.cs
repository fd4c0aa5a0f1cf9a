using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Components;
using Microsoft.AspNetCore.Components.Rendering;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using static RedisLocking.AspNetCore.Tests.Advice.AdviceScenario;

namespace RedisLocking.AspNetCore.Tests.Advice;

[Tier.Unit]
public sealed class BlazorAdviceTests
{
    [Theory]
    [InlineData("is interactive, so its lock attributes do not apply to its event handlers. Remove the attributes", "/interactive", "order:7")]
    [InlineData("interactive, its lock attributes do not apply to its event handlers. Remove the attributes", "/routed", "order:7")]
    [InlineData("Acquire the lock in the handler of the Blazor page", "/static", "order:{query:key}")]
    public Task Event_handler_acquires_the_lock_instead_of_the_attribute(string advice, string route, string template) =>
        CreateScenario<SelfLockingForm>(advice, route, (page, isFixed) =>
        {
            if (!isFixed)
                page.RequireLock(template);
        }).ShouldLockAsync();

    [Fact]
    public Task ShowConflictInForm_works_if_only_POST_is_locked() => CreateScenario<OrderForm>("Add Methods = [\"POST\"]", "/static", (page, isFixed) =>
        page.RequireLock(new LockedAttribute("order:7") { ShowConflictInForm = true, Methods = isFixed ? ["POST"] : null })).ShouldLockAsync();

    // The routes belong to the pages of InteractivePageTests. The root component has no router, so it's rendered for each of them.
    private static AdviceScenario CreateScenario<TRoot>(string advice, string route, Action<IEndpointConventionBuilder, bool> configure) =>
        new(advice, (app, isFixed) => configure(app.MapRazorComponents<TRoot>().DisableAntiforgery().DisableLocking().ForRoute(route), isFixed))
        {
            Services = (services, _) => services.AddRazorComponents().AddInteractiveServerComponents(),
            Path = route,
            SendsForm = true,
        };

    public class OrderForm : ComponentBase
    {
        protected virtual Task SubmitAsync() => Task.CompletedTask;

        protected override void BuildRenderTree(RenderTreeBuilder builder)
        {
            builder.OpenElement(0, "form");
            builder.AddAttribute(1, "onsubmit", EventCallback.Factory.Create(this, SubmitAsync));
            builder.AddNamedEvent("onsubmit", FormName);
            builder.CloseElement();
        }
    }

    public sealed class SelfLockingForm(ILockProvider locks, IHttpContextAccessor http) : OrderForm
    {
        protected override async Task SubmitAsync()
        {
            await using var lease = await locks.Mutex("order:7").TryAcquireAsync();
            if (lease is null)
                http.HttpContext!.Response.StatusCode = StatusCodes.Status409Conflict;
        }
    }
}
