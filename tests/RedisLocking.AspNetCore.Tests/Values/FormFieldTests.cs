using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Mvc;
using RedisLocking.AspNetCore.Tests.Hosting;
using RedisLocking.AspNetCore.Tests.Idempotency;
using RedisLocking.Core.Locks;
using RedisLocking.TestSupport;

namespace RedisLocking.AspNetCore.Tests.Values;

/// <summary>Tests the locks of a form whose fields are missing, or belong to a list.</summary>
[Tier.Unit]
public sealed class FormFieldTests
{
    [Theory]
    [InlineData("seat", "Seat=A1", "seat:a1")]
    [InlineData("seat", "Seat=+", "seat:")]
    [InlineData("seat", "Other=1", "seat:")]
    [InlineData("lines", "Lines[0].Product=1&Lines[0].Variant=2&Lines[1].Product=3&Lines[1].Variant=4", "1:2 3:4")]
    [InlineData("lines", "Lines[0].Product=1&Lines[0].Variant=&Lines[1].Product=3&Lines[1].Variant=4", "1: 3:4")]
    [InlineData("lines", "Other=1", "")]
    public async Task Action_runs_under_one_lock_for_each_field_or_row_even_if_it_is_empty(string path, string form, string names)
    {
        await using var app = await StartAsync();

        (await PostAsync(app, path, form).ReadTextAsync()).ShouldBe(names);

        app.Locks.Released.ShouldBe(app.Locks.Acquired.Count);
    }

    [Fact]
    public async Task Request_with_an_empty_field_waits_for_another_one_and_ignores_MinHold()
    {
        await using var app = await StartAsync();
        await using var held = await SeparateAsyncFlow.RunAsync(() => app.Locks.Mutex("seat:").AcquireAsync(TimeSpan.Zero).AsTask());

        var response = PostAsync(app, "seat", "Seat=");
        await Eventually.BecomesTrueAsync(() => app.Locks.Attempts.Count == 2, "the request waits");
        response.IsCompleted.ShouldBeFalse();
        await held.ReleaseAsync();

        (await response.ReadTextAsync()).ShouldBe("seat:");
        app.Locks.Attempts.Last().Options!.MinHold.ShouldBeNull();
    }

    [Fact]
    public async Task Request_with_an_empty_field_does_not_wait_for_its_other_locks()
    {
        await using var app = await StartAsync();
        await using var held = await SeparateAsyncFlow.RunAsync(() => app.Locks.Mutex("order:7").AcquireAsync(TimeSpan.Zero).AsTask());

        (await PostAsync(app, "coupon", "Order=7&Coupon=").GetStatusAsync()).ShouldBe(409);
    }

    [Fact]
    public async Task Request_that_loses_a_lock_while_it_waits_for_a_later_one_receives_409()
    {
        await using var app = await StartAsync();
        await using var held = await SeparateAsyncFlow.RunAsync(() => app.Locks.Mutex("coupon:").AcquireAsync(TimeSpan.Zero).AsTask());

        var response = PostAsync(app, "coupon", "Order=7&Coupon=");
        await Eventually.BecomesTrueAsync(() => app.Locks.Attempts.Count == 3, "the request waits");
        app.Locks.Lose("order:7");
        await held.ReleaseAsync();

        (await response.GetStatusAsync()).ShouldBe(409);
        app.Locks.Released.ShouldBe(app.Locks.Acquired.Count);
    }

    private static Task<TestApp> StartAsync() =>
        TestApp.StartAsync(app => app.MapControllers(), services: services => OneController.Add<FormsController>(services));

    private static Task<HttpResponseMessage> PostAsync(TestApp app, string path, string form) =>
        app.Http.PostAsync(path, new StringContent(form, null, "application/x-www-form-urlencoded"));

    public sealed record Line(int Product, int? Variant);

    public sealed record Cart(List<Line>? Lines);

    public sealed class FormsController(ILockLeaseAccessor accessor) : ControllerBase
    {
        [HttpPost("seat"), Locked("seat:{form:Seat|trim|lower}", MinHoldMilliseconds = 60_000)]
        public IActionResult Book(string? seat) => ShowLocks();

        [HttpPost("coupon"), Locked("order:{form:Order}", "coupon:{form:Coupon}")]
        public IActionResult Pay(int order, string? coupon) => ShowLocks();

        [HttpPost("lines"), Locked("{form:Lines.Product}:{form:Lines.Variant}")]
        public IActionResult Buy(Cart cart) => ShowLocks();

        private ContentResult ShowLocks()
        {
            var names = (accessor.Lease?.Flatten() ?? []).Select(lease => lease.Name.Value);
            return Content(string.Join(' ', names.Order(StringComparer.Ordinal)));
        }
    }
}
