using System.Text.Json;
using RedisLocking.Cli.Tests.Driving;
using RedisLocking.TestSupport;

namespace RedisLocking.Cli.Tests.Commands;

[Extended]
public sealed class BenchTests(RedisServerFixture redis) : IClassFixture<RedisServerFixture>
{
    [Fact]
    public async Task Bench_measures_round_trips_and_handoffs_and_leaves_no_lock()
    {
        var measured = JsonElement.Parse((await Redislock.RunAsync(redis.Server, "bench", "--for", "1s", "--json")).Output);

        foreach (var metric in (string[])["roundTrip", "handOff"])
        {
            measured.GetProperty(metric).GetProperty("count").GetInt32().ShouldBeGreaterThan(0);
            measured.GetProperty(metric).GetProperty("p99").GetDouble()
                .ShouldBeGreaterThanOrEqualTo(measured.GetProperty(metric).GetProperty("p50").GetDouble());
        }
        measured.GetProperty("shortestTtl").GetDouble().ShouldBeGreaterThanOrEqualTo(1);
        (await Redislock.RunAsync(redis.Server, "list", "redislock bench")).Output.ShouldBeEmpty();
    }

    [Fact]
    public async Task Bench_reports_the_error_of_a_waiter_that_never_joins_the_queue()
    {
        // The first acquisition is for the round trips, the second is the holder of the first handoff, and the third is its waiter.
        var acquisitionCount = 0;
        await using var service = new ScriptedService(request =>
        {
            if (request.Method == "POST")
                acquisitionCount++;

            return request.Method switch
            {
                "POST" when acquisitionCount == 3 => ScriptedService.Problem(403, "forbidden"),
                "POST" => CreateAcquiredResponse(request.Path),
                "GET" => ScriptedService.Problem(404, "not-found"),
                _ => ScriptedService.Acquired,
            };
        });
        await using var bench = Redislock.StartWith([], "bench", "--for", "200ms", "--server", service.Address);

        var result = await bench.WaitForExitAsync();

        result.ExitCode.ShouldBe(ExitStatus.AccessDenied, result.Error);
    }

    [Fact]
    public async Task Bench_reports_a_lost_lock_instead_of_measuring_a_handoff()
    {
        // Each waiter acquires the lock without queuing, because the holder's lease is no longer valid.
        await using var service = new ScriptedService(request => request.Method switch
        {
            "POST" => CreateAcquiredResponse(request.Path),
            "GET" => ScriptedService.Problem(404, "not-found"),
            "DELETE" => ScriptedService.Problem(410, "lease-gone"),
            _ => ScriptedService.Acquired,
        });
        await using var bench = Redislock.StartWith([], "bench", "--for", "200ms", "--server", service.Address);

        var result = await bench.WaitForExitAsync();

        result.ExitCode.ShouldBe(ExitStatus.Lost, result.Error);
    }

    [Fact]
    public async Task Bench_text_output_recommends_a_TTL() =>
        (await Redislock.RunAsync(redis.Server, "bench", "--for", "200ms")).Output.ShouldContain("or longer: at least 30 times the p99 round trip");

    // The benchmark chooses a random lock name, and verifies that the response contains it.
    private static ScriptedService.Response CreateAcquiredResponse(string path)
    {
        var name = Uri.UnescapeDataString(path["/v1/locks/".Length..]);
        return new(201, $$"""{"lease":"{{ScriptedService.Handle}}","name":"{{name}}","token":7,"expiresIn":3600}""");
    }
}
