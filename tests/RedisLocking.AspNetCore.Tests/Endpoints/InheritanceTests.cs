using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Mvc;
using Microsoft.Extensions.DependencyInjection;
using RedisLocking.AspNetCore.Tests.Hosting;

namespace RedisLocking.AspNetCore.Tests.Endpoints;

/// <summary>Verifies that the attributes on a class or a method take precedence over inherited attributes.</summary>
[Tier.Unit]
public sealed class InheritanceTests
{
    [Fact]
    public Task Controller_attribute_overrides_a_disabling_attribute_on_its_base_class() => CheckAsync<OnAgain>(isOn: true);

    [Fact]
    public Task Attribute_on_the_nearest_base_class_takes_precedence() => CheckAsync<StillOn>(isOn: true);

    [Fact]
    public Task Controller_can_disable_the_attributes_of_its_base_class() => CheckAsync<OffAgain>(isOn: false);

    [Fact]
    public Task Action_attribute_overrides_the_controller_attribute() => CheckAsync<ActionOff>(isOn: false);

    [Fact]
    public Task Overriding_action_takes_precedence_over_its_base_method() => CheckAsync<ActionOnAgain>(isOn: true);

    [Fact]
    public Task Overriding_minimal_API_handler_takes_precedence_over_its_base_method() =>
        CheckAsync<Off>(isOn: true, app => app.MapPost("/work", new ActionOnAgain().Post));

    [Fact]
    public Task Convention_disables_the_attributes_of_a_derived_controller() =>
        CheckAsync<OnAgain>(isOn: false, app => app.MapControllers().DisableLocking().DisableIdempotency());

    [Fact]
    public Task Convention_overrides_the_disabling_attributes_of_a_derived_controller() =>
        CheckAsync<OffAgain>(isOn: true, app => app.MapControllers().RequireLock("work").RequireIdempotency());

    [Fact]
    public Task Group_conventions_are_not_confused_with_inherited_controller_attributes() => CheckAsync<OnAgain>(
        isOn: true, app => app.MapGroup("").RequireLock("outer").RequireIdempotency().MapGroup("").DisableLocking().DisableIdempotency().MapControllers());

    private static async Task CheckAsync<TController>(bool isOn, Action<WebApplication>? map = null)
    {
        await using var app = await TestApp.StartBareAsync(
            map ?? (app => app.MapControllers()), services => OneController.Add<TController>(services.AddEndpointLocking()));

        using var withoutKey = await app.Http.PostAsync("work", content: null);
        app.Http.DefaultRequestHeaders.Add("Idempotency-Key", "k");
        using var withKey = await app.Http.PostAsync("work", content: null);

        withKey.StatusCode.ShouldBe(HttpStatusCode.OK);
        app.Locks.Acquired.Contains("work").ShouldBe(isOn);
        withoutKey.StatusCode.ShouldBe(isOn ? HttpStatusCode.BadRequest : HttpStatusCode.OK);
    }

    [DisableLocking, DisableIdempotency]
    public class Off : ControllerBase
    {
        [HttpPost("work")]
        public virtual string Post() => "done";
    }

    [Locked("work"), Idempotent]
    public class OnAgain : Off;

    public sealed class StillOn : OnAgain;

    [DisableLocking, DisableIdempotency]
    public sealed class OffAgain : OnAgain;

    public class ActionOff : OnAgain
    {
        [DisableLocking, DisableIdempotency]
        public override string Post() => "free";
    }

    public sealed class ActionOnAgain : ActionOff
    {
        [Locked("work"), Idempotent]
        public override string Post() => "locked";
    }
}
