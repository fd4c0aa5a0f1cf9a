using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Mvc;
using RedisLocking.AspNetCore.Tests.Hosting;

namespace RedisLocking.AspNetCore.Tests.Endpoints;

/// <summary>Verifies that the attributes on a class or a method take precedence over inherited attributes.</summary>
[Tier.Unit]
public sealed class InheritanceTests
{
    [Fact]
    public Task Controller_attribute_overrides_a_disabling_attribute_on_its_base_class() => AssertProtectionAsync<Enabled>(isEnabled: true);

    [Fact]
    public Task Attribute_on_the_nearest_base_class_takes_precedence() => AssertProtectionAsync<InheritsEnabled>(isEnabled: true);

    [Fact]
    public Task Controller_can_disable_the_attributes_of_its_base_class() => AssertProtectionAsync<DisabledAgain>(isEnabled: false);

    [Fact]
    public Task Action_attribute_overrides_the_controller_attribute() => AssertProtectionAsync<DisabledAction>(isEnabled: false);

    [Fact]
    public Task Overriding_action_takes_precedence_over_its_base_method() => AssertProtectionAsync<EnabledAction>(isEnabled: true);

    [Fact]
    public Task Overriding_minimal_API_handler_takes_precedence_over_its_base_method() =>
        AssertProtectionAsync<DisabledBase>(isEnabled: true, app => app.MapPost("/work", new EnabledAction().Post));

    [Fact]
    public Task Convention_disables_the_attributes_of_a_derived_controller() =>
        AssertProtectionAsync<Enabled>(isEnabled: false, app => app.MapControllers().DisableLocking().DisableIdempotency());

    [Fact]
    public Task Convention_overrides_the_disabling_attributes_of_a_derived_controller() =>
        AssertProtectionAsync<DisabledAgain>(isEnabled: true, app => app.MapControllers().RequireLock("work").RequireIdempotency());

    [Fact]
    public Task Group_conventions_are_not_confused_with_inherited_controller_attributes() => AssertProtectionAsync<Enabled>(
        isEnabled: true, app => app.MapGroup("").RequireLock("outer").RequireIdempotency().MapGroup("").DisableLocking().DisableIdempotency().MapControllers());

    private static async Task AssertProtectionAsync<TController>(bool isEnabled, Action<WebApplication>? map = null)
    {
        await using var app = await TestApp.StartBareAsync(
            map ?? (app => app.MapControllers()),
            services => OneController.Add<TController>(
                services.AddRedisLocksWithTestProvider(idempotency: options => options.DefaultPolicy = options.DefaultPolicy with { RequireKey = true })));

        using var withoutKey = await app.Http.PostAsync("work", content: null);
        app.Http.DefaultRequestHeaders.Add("Idempotency-Key", "k");
        using var withKey = await app.Http.PostAsync("work", content: null);

        withKey.StatusCode.ShouldBe(HttpStatusCode.OK);
        app.Locks.Acquired.Contains("work").ShouldBe(isEnabled);
        withoutKey.StatusCode.ShouldBe(isEnabled ? HttpStatusCode.BadRequest : HttpStatusCode.OK);
    }

    [DisableLocking, DisableIdempotency]
    public class DisabledBase : ControllerBase
    {
        [HttpPost("work")]
        public virtual string Post() => "done";
    }

    [Locked("work"), Idempotent]
    public class Enabled : DisabledBase;

    public sealed class InheritsEnabled : Enabled;

    [DisableLocking, DisableIdempotency]
    public sealed class DisabledAgain : Enabled;

    public class DisabledAction : Enabled
    {
        [DisableLocking, DisableIdempotency]
        public override string Post() => "free";
    }

    public sealed class EnabledAction : DisabledAction
    {
        [Locked("work"), Idempotent]
        public override string Post() => "locked";
    }
}
