using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Mvc;
using Microsoft.Extensions.Logging;
using RedisLocking.AspNetCore.Tests.Hosting;
using RedisLocking.AspNetCore.Tests.Idempotency;

namespace RedisLocking.AspNetCore.Tests.Values;

/// <summary>Tests the <c>default</c> modifier on endpoints.</summary>
[Tier.Unit]
public sealed class DefaultValueTests
{
    [Theory]
    [InlineData("{header:X-Tenant|default:Main|lower}", "{}", "main")]
    [InlineData("{shard|default:0}", "{}", "0")]
    [InlineData("{claim:tenant|default:none}", "{}", "none")]
    [InlineData("{body:tenant|default:none}", "{}", "none")]
    [InlineData("{body:tenant|default:none}", """{"tenant":" "}""", "none")]
    [InlineData("{body:tenant|default:none}", """{"tenant":"acme"}""", "acme")]
    [InlineData("{body:tenantKey|default:none}", """{"tenant":"acme"}""", "ACME")]
    [InlineData("{body:variants|default:0}", """{"variants":[5,null]}""", "0 5")]
    [InlineData("{body:variants|default:0}", """{"variants":[]}""", "")]
    public async Task Default_is_locked_only_if_the_handler_receives_no_value(string template, string json, string names)
    {
        await using var app = await StartAsync(new LockedAttribute(template));

        await app.Http.PostJsonAsync("", json).ReadTextAsync();

        string.Join(' ', app.Locks.Acquired.Order(StringComparer.Ordinal)).ShouldBe(names);
    }

    [Theory]
    [InlineData(WhenValueIsMissing.Reject)]
    [InlineData(WhenValueIsMissing.Proceed)]
    public async Task Default_takes_precedence_over_WhenValueIsMissing(WhenValueIsMissing whenMissing)
    {
        await using var app = await StartAsync(new("a:{body:tenant|default:x}", "b:{cookie:c|default:y}") { WhenValueIsMissing = whenMissing });

        await app.Http.PostJsonAsync("", "{}").ReadTextAsync();

        app.Locks.Acquired.Order(StringComparer.Ordinal).ShouldBe(["a:x", "b:y"]);
    }

    [Theory]
    [InlineData("null", "none")]
    [InlineData("\"acme\"", "acme")]
    public async Task Default_applies_to_the_bound_value_of_a_large_body(string tenant, string name)
    {
        await using var app = await StartAsync(new LockedAttribute("{body:tenant|default:none}"));

        await app.Http.PostJsonAsync("", $$"""{"note":"{{new string('a', 100_000)}}","tenant":{{tenant}}}""").ReadTextAsync();

        app.Locks.Acquired.ShouldBe([name]);
    }

    [Fact]
    public async Task Default_is_locked_if_an_action_cannot_bind_the_value_that_was_sent()
    {
        await using var app = await TestApp.StartAsync(app => app.MapControllers(), services: services => OneController.Add<ShardsController>(services));

        (await app.Http.PostAsync("shards?shard=abc", content: null).ReadTextAsync()).ShouldBe("0 under shard:0");
    }

    [Fact]
    public async Task Default_does_not_hide_the_warning_for_an_unknown_type()
    {
        await using var app = await StartAsync(new LockedAttribute("{query:other|default:0}"));

        app.Logs.FromLibrary(LogLevel.Warning).ShouldHaveSingleItem().Id.ShouldBe(LogEventIds.UnknownPlaceholderTypes);
    }

    [Fact]
    public async Task Startup_fails_if_an_idempotency_key_has_a_default()
    {
        var failure = await Should.ThrowAsync<InvalidOperationException>(
            () => TestApp.StartAsync(app => app.MapPost("/", [Idempotent(Key = "{header:X-Key|default:none}")] () => "ran")));

        failure.Message.ShouldContain("might share a response. Remove the modifier");
    }

    private static Task<TestApp> StartAsync(LockedAttribute locked) =>
        TestApp.StartAsync(app => app.MapPost("/", (Order order, [FromHeader(Name = "X-Tenant")] string? tenant, int shard = 0) => "ran").RequireLock(locked));

    public sealed class ShardsController(ILockLeaseAccessor accessor) : ControllerBase
    {
        [HttpPost("shards"), Locked("shard:{shard|default:0}")]
        public IActionResult Compact(int shard) => Content($"{shard} under {accessor.Lease?.Name}");
    }

    private sealed record Order(string? Tenant, List<int?>? Variants)
    {
        public string? TenantKey => Tenant?.ToUpperInvariant();
    }
}
