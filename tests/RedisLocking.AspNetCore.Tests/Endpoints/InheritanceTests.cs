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
    public Task A_controller_switches_on_what_its_base_has_switched_off() => CheckAsync<OnAgain>(isOn: true);

    [Fact]
    public Task So_does_the_nearer_of_two_base_classes() => CheckAsync<StillOn>(isOn: true);

    [Fact]
    public Task A_controller_switches_off_what_its_base_has_switched_on() => CheckAsync<OffAgain>(isOn: false);

    [Fact]
    public Task An_action_wins_over_its_controller() => CheckAsync<ActionOff>(isOn: false);

    [Fact]
    public Task An_action_wins_over_the_one_that_it_overrides() => CheckAsync<ActionOnAgain>(isOn: true);

    [Fact]
    public Task So_does_the_handler_of_a_minimal_endpoint() =>
        CheckAsync<Off>(isOn: true, app => app.MapPost("/work", new ActionOnAgain().Post));

    [Fact]
    public Task A_convention_still_switches_off() =>
        CheckAsync<OnAgain>(isOn: false, app => app.MapControllers().DisableLocking().DisableIdempotency());

    [Fact]
    public Task A_convention_still_switches_on() =>
        CheckAsync<OffAgain>(isOn: true, app => app.MapControllers().RequireLock("work").RequireIdempotency());

    [Fact]
    public Task The_settings_of_nested_groups_are_not_taken_for_those_of_the_controller() => CheckAsync<OnAgain>(
        isOn: true, app => app.MapGroup("").RequireLock("outer").RequireIdempotency().MapGroup("").DisableLocking().DisableIdempotency().MapControllers());

    private static async Task CheckAsync<TController>(bool isOn, Action<WebApplication>? map = null)
    {
        await using var app = await TestApp.StartBareAsync(
            map ?? (app => app.MapControllers()), services => OneController.Add<TController>(services.AddEndpointLocking()));

        using var withoutKey = await app.Http.PostAsync("work", content: null);
        app.Http.DefaultRequestHeaders.Add("Idempotency-Key", "k");
        using var withKey = await app.Http.PostAsync("work", content: null);

        withKey.StatusCode.ShouldBe(HttpStatusCode.OK);
        app.Locks.Granted.Contains("work").ShouldBe(isOn);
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
