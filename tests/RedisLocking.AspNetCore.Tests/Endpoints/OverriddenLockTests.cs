using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Mvc;
using Microsoft.AspNetCore.SignalR;
using Microsoft.Extensions.DependencyInjection;
using RedisLocking.AspNetCore.Tests.Hosting;
using RedisLocking.AspNetCore.Tests.Idempotency;
using RedisLocking.AspNetCore.Tests.Pages;

namespace RedisLocking.AspNetCore.Tests.Endpoints;

/// <summary>Verifies that a lock setting drops the lock of another setting only if the application states that it's intended.</summary>
[Tier.Unit]
public sealed class OverriddenLockTests
{
    private const string DropsA = """It would acquire "b" but not "a", because""";

    [Fact]
    public async Task Startup_error_for_an_endpoint_that_drops_the_lock_of_its_group_has_both_remedies()
    {
        var error = await GetStartupErrorAsync(app => app.MapGroup("").RequireLock("a").MapPost("/work", [Locked("b")] () => ""));

        error.ShouldBe(
            $"The endpoint 'HTTP: POST /work' has an invalid lock. {DropsA} only its last [Locked] attribute or RequireLock call applies. "
            + """To acquire all of these locks, list them in that setting: "b", "a". Otherwise, set Replaces = true in it: """
            + """[Locked("b", Replaces = true)] or RequireLock(new LockedAttribute("b") { Replaces = true }).""");
    }

    [Fact]
    public Task Endpoint_that_lists_the_templates_of_all_other_settings_acquires_them() =>
        ShouldAcquireAsync(app => app.MapGroup("").RequireLock("a").MapPost("/work", [Locked("b")] () => "").RequireLock("c", "b", "a"), "a", "b", "c");

    [Fact]
    public Task RequireLock_with_Replaces_drops_all_other_locks() => ShouldAcquireAsync(
        app => app.MapGroup("").RequireLock("a").MapPost("/work", [Locked("b")] () => "").RequireLock(new LockedAttribute("c") { Replaces = true }), "c");

    [Fact]
    public Task Lock_that_an_outer_setting_has_replaced_is_not_required_again() => ShouldAcquireAsync(
        app => app.MapGroup("").RequireLock("a").MapPost("/work", [Locked("b", Replaces = true)] () => "").RequireLock("b", "c"), "b", "c");

    [Fact]
    public Task Lock_that_a_nested_group_has_disabled_is_not_required_again() =>
        ShouldAcquireAsync(app => app.MapGroup("").RequireLock("a").MapGroup("").DisableLocking().MapPost("/work", [Locked("b")] () => ""), "b");

    [Fact]
    public Task Lock_for_other_HTTP_methods_is_not_dropped() =>
        ShouldAcquireAsync(app => app.MapGroup("").RequireLock(new LockedAttribute("a") { Methods = ["PUT"] }).MapPost("/work", [Locked("b")] () => ""), "b");

    [Fact]
    public async Task Replaces_does_not_permit_a_later_setting_to_drop_its_lock() =>
        (await GetStartupErrorAsync(app => app.MapPost("/work", [Locked("a", Replaces = true)] () => "").RequireLock("b"))).ShouldContain(DropsA);

    [Fact]
    public async Task Startup_fails_if_MapControllers_drops_the_lock_of_an_action() =>
        (await GetStartupErrorAsync(app => app.MapControllers().RequireLock("b"), AddController<ActionWithA>)).ShouldContain(DropsA);

    [Fact]
    public async Task Startup_fails_if_an_action_drops_the_lock_of_its_controller() => (await GetControllerErrorAsync<ActionDropsA>()).ShouldContain(DropsA);

    [Fact]
    public async Task Startup_fails_if_a_controller_drops_the_lock_of_its_base_class() => (await GetControllerErrorAsync<ClassDropsA>()).ShouldContain(DropsA);

    [Fact]
    public async Task Startup_fails_if_a_controller_inherits_a_setting_that_drops_a_lock() =>
        (await GetControllerErrorAsync<InheritsDrop>()).ShouldContain(DropsA);

    [Fact]
    public async Task Startup_fails_if_an_action_drops_the_lock_of_the_method_that_it_overrides() =>
        (await GetControllerErrorAsync<OverrideDropsA>()).ShouldContain(DropsA);

    [Fact]
    public async Task Startup_fails_if_a_minimal_API_handler_drops_the_lock_of_the_method_that_it_overrides() =>
        (await GetStartupErrorAsync(app => app.MapPost("/work", new OverrideDropsA().Post))).ShouldContain(DropsA);

    [Fact]
    public async Task Startup_fails_if_a_hub_drops_the_lock_of_its_base_class() =>
        (await GetStartupErrorAsync(app => app.MapHub<HubDropsA>("/hub"), services => services.AddSignalR())).ShouldContain(DropsA);

    [Fact]
    public async Task Startup_fails_if_a_Razor_Page_drops_the_lock_of_its_group() =>
        (await GetStartupErrorAsync(app => app.MapGroup("").RequireLock("a").MapRazorPages(), OnlyPages.Add("/Stock")))
            .ShouldContain("""It would acquire "stock" but not "a", because""");

    [Fact]
    public async Task Startup_fails_if_ForRoute_drops_the_lock_of_a_Blazor_page()
    {
        var error = await GetStartupErrorAsync(
            app => app.MapRazorComponents<Club>().ForRoute("/club").RequireLock("b"), services => services.AddRazorComponents());

        error.ShouldContain("""It would acquire "b" but not "club:{form:Name}", because""");
    }

    [Fact]
    public Task Controller_that_lists_the_template_of_its_base_class_acquires_both_locks() => ShouldAcquireInControllerAsync<ClassListsA>("a", "b");

    [Fact]
    public Task Controller_inherits_a_replacement() => ShouldAcquireInControllerAsync<InheritsReplacement>("b");

    [Fact]
    public Task Overriding_action_inherits_a_replacement() => ShouldAcquireInControllerAsync<InheritsReplacingAction>("b");

    [Fact]
    public async Task Startup_fails_if_a_base_class_has_both_Locked_and_DisableLocking() =>
        (await GetControllerErrorAsync<InheritsBoth>()).ShouldContain("HasBoth has both [Locked] and [DisableLocking]. Remove one of them.");

    [Fact]
    public async Task Startup_fails_if_an_overridden_action_has_both_Locked_and_DisableLocking() =>
        (await GetControllerErrorAsync<InheritsActionWithBoth>()).ShouldContain("Post has both [Locked] and [DisableLocking]. Remove one of them.");

    private static void AddController<TController>(IServiceCollection services) => OneController.Add<TController>(services);

    private static Task<string> GetControllerErrorAsync<TController>() => GetStartupErrorAsync(app => app.MapControllers(), AddController<TController>);

    private static async Task<string> GetStartupErrorAsync(Action<WebApplication> map, Action<IServiceCollection>? services = null) =>
        (await Should.ThrowAsync<InvalidOperationException>(() => TestApp.StartAsync(map, services: services))).Message;

    private static Task ShouldAcquireInControllerAsync<TController>(params string[] names) =>
        ShouldAcquireAsync(app => app.MapControllers(), AddController<TController>, names);

    private static Task ShouldAcquireAsync(Action<WebApplication> map, params string[] names) => ShouldAcquireAsync(map, services: null, names);

    private static async Task ShouldAcquireAsync(Action<WebApplication> map, Action<IServiceCollection>? services, string[] names)
    {
        await using var app = await TestApp.StartAsync(map, services: services);

        (await app.Http.PostAsync("work", content: null).GetStatusAsync()).ShouldBe(200);

        app.Locks.Acquired.ShouldBe(names, ignoreOrder: true);
    }

    public class Unlocked : ControllerBase
    {
        [HttpPost("work")]
        public virtual string Post() => "done";
    }

    [Locked("a")]
    public class ClassWithA : Unlocked;

    [Locked("b")]
    public class ClassDropsA : ClassWithA;

    public sealed class InheritsDrop : ClassDropsA;

    [Locked("a", "b")]
    public sealed class ClassListsA : ClassWithA;

    [Locked("b", Replaces = true)]
    public class ClassReplacesA : ClassWithA;

    public sealed class InheritsReplacement : ClassReplacesA;

    public class ActionWithA : Unlocked
    {
        [Locked("a")]
        public override string Post() => "a";
    }

    public sealed class OverrideDropsA : ActionWithA
    {
        [Locked("b")]
        public override string Post() => "b";
    }

    public sealed class ActionDropsA : ClassWithA
    {
        [Locked("b")]
        public override string Post() => "b";
    }

    public class ActionReplacesA : ClassWithA
    {
        [Locked("b", Replaces = true)]
        public override string Post() => "b";
    }

    public sealed class InheritsReplacingAction : ActionReplacesA
    {
        public override string Post() => "derived";
    }

    [DisableLocking, Locked("b")]
    public class HasBoth : Unlocked;

    public sealed class InheritsBoth : HasBoth;

    public class ActionWithBoth : ClassWithA
    {
        [DisableLocking, Locked("b")]
        public override string Post() => "b";
    }

    public sealed class InheritsActionWithBoth : ActionWithBoth
    {
        public override string Post() => "derived";
    }

    [Locked("a")]
    private class HubWithA : Hub;

    [Locked("b")]
    private sealed class HubDropsA : HubWithA;
}
