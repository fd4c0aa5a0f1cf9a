using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.TestHost;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace RedisLocking.GeneratedEndpoints.Tests;

/// <summary>Verifies that a filter's rejection is also distinguished from the handler's if the call of the handler is source-generated.</summary>
[Tier.Unit]
public sealed class GeneratedIdempotentEndpointTests
{
    [Theory]
    [InlineData("/filter-rejects", false)]
    [InlineData("/handler-rejects", true)]
    [InlineData("/unfiltered-handler-rejects", true)]
    public async Task Rejection_is_replayed_only_if_the_handler_has_run(string path, bool isReplayed)
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.WebHost.UseTestServer();
        builder.Logging.ClearProviders();
        builder.AddRedisLocks().Services.AddInMemoryLocking();
        await using var app = builder.Build();
        app.MapPost("/filter-rejects", [Idempotent] () => "ran").AddEndpointFilter((_, _) => ValueTask.FromResult<object?>(Results.NotFound()));
        app.MapPost("/handler-rejects", [Idempotent] () => Results.NotFound()).AddEndpointFilter((call, next) => next(call));
        app.MapPost("/unfiltered-handler-rejects", [Idempotent] () => Results.NotFound());
        await app.StartAsync();
        using var http = app.GetTestClient();
        http.DefaultRequestHeaders.Add("Idempotency-Key", "a");

        using var first = await http.PostAsync(path, content: null);
        using var retry = await http.PostAsync(path, content: null);

        ((int)retry.StatusCode).ShouldBe(StatusCodes.Status404NotFound);
        retry.Headers.Contains("Idempotent-Replayed").ShouldBe(isReplayed);
    }
}
