using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;
using Microsoft.Extensions.Primitives;

namespace RedisLocking.Matrix.Tests.Shapes;

/// <summary>Combines a list of seats with another lock, whose name sorts before, between, or after the names of the seats.</summary>
[Tier.Unit]
public sealed class ListShapeTests
{
    private const int Wait = 600_000;

    private static readonly string[] Paths = ["json", "query", "string-values", "form", "action-json", "action-query", "action-form-model"];

    [Theory]
    [InlineData("buyer")]
    [InlineData("seat5x")]
    [InlineData("user")]
    public async Task Request_waits_for_every_element_of_a_list_regardless_of_the_name_order(string other)
    {
        await using var app = await StartAsync();

        foreach (var path in Paths)
        {
            app.Locks.Acquired.Clear();

            (await BookAsync(app, path, other)).ShouldBe($"200 {other} seat6 seat5", path);

            app.Locks.Attempts.ShouldAllBe(attempt => attempt.Wait > TimeSpan.Zero, path);
            app.Locks.Acquired.ShouldBe([other, "seat5", "seat6"], ignoreOrder: true, path);
        }

        app.Warnings.ShouldBeEmpty();
    }

    [Fact]
    public async Task List_that_a_model_changes_is_awaited_if_it_sorts_after_the_other_lock()
    {
        await using var app = await StartAsync();

        (await BookAsync(app, "renumbered", "buyer")).ShouldBe("200 buyer seat2 seat1");

        app.Locks.Attempts.ShouldAllBe(attempt => attempt.Wait > TimeSpan.Zero);
    }

    [Fact]
    public async Task Changed_elements_are_locked_even_if_the_sent_elements_were_locked_first()
    {
        await using var app = await StartAsync();
        (await BookAsync(app, "renumbered", "user")).ShouldBe("200 user seat2 seat1");

        await using var held = await app.Locks.Mutex("seat1").AcquireAsync(TimeSpan.Zero);

        (await BookAsync(app, "renumbered", "user")).ShouldStartWith("409");
    }

    private static Task<string> BookAsync(ShapeApplication app, string path, string other) => path switch
    {
        "query" or "string-values" or "action-query" => app.PostAsync($"{path}/{other}?seats=6&seats=5"),
        "form" or "action-form-model" => app.PostAsync($"{path}/{other}", new FormUrlEncodedContent([new("seats", "06"), new("seats", "5")])),
        _ => app.PostAsync($"{path}/{other}", JsonContent.Create(new Booking([6, 5]))),
    };

    private static string GetNames(ILockLease lease) => lease.Parts.Count == 0 ? lease.Name.Value : string.Join(' ', lease.Parts.Select(GetNames));

    private static Task<ShapeApplication> StartAsync() => ShapeApplication.StartAsync<BookingController>(usesLocking: true, app =>
    {
        // The other lock must already be held while middleware and model binding run.
        app.UseLocking();
        app.Use((context, next) => context.Features.Get<ILockLeaseFeature>()?.Lease is null ? context.Response.WriteAsync("unlocked") : next(context));

        Map("json", "{body:seats}", (string other, Booking booking, ILockLease lease) => GetNames(lease));
        Map("renumbered", "{body:seats}", (string other, RenumberedBooking booking, ILockLease lease) => GetNames(lease));
        Map("query", "{seats}", (string other, [FromQuery] int[] seats, ILockLease lease) => GetNames(lease));
        Map("string-values", "{seats}", (string other, [FromQuery] StringValues seats, ILockLease lease) => GetNames(lease));
        Map("form", "{form:seats}", (string other, [FromForm] int[] seats, ILockLease lease) => GetNames(lease));

        void Map(string path, string seats, Delegate handler) => app.MapPost($"{path}/{{other}}", handler)
            .DisableAntiforgery()
            .RequireLock(new LockedAttribute("{other}", $"seat{seats}") { WaitMilliseconds = Wait });
    });

    public sealed record Booking(int[] Seats);

    public sealed record RenumberedBooking(int[] Seats)
    {
        public int[] Seats { get; } = Array.ConvertAll(Seats, seat => seat - 4);
    }

    public sealed class BookingController(ILockLease lease) : ControllerBase
    {
        [HttpPost("action-json/{other}"), Locked("{other}", "seat{body:seats}", WaitMilliseconds = Wait)]
        public string FromJson(string other, [FromBody] Booking booking) => GetNames(lease);

        [HttpPost("action-query/{other}"), Locked("{other}", "seat{seats}", WaitMilliseconds = Wait)]
        public string FromQuery(string other, int[] seats) => GetNames(lease);

        [HttpPost("action-form-model/{other}"), Locked("{other}", "seat{form:seats}", WaitMilliseconds = Wait)]
        public string FromFormModel(string other, Booking booking) => GetNames(lease);
    }
}
