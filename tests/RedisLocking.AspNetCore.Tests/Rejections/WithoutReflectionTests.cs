using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http.Json;
using Microsoft.Extensions.DependencyInjection;
using RedisLocking.AspNetCore.Tests.Hosting;
using RedisLocking.AspNetCore.Tests.Idempotency;

namespace RedisLocking.AspNetCore.Tests.Rejections;

/// <summary>Simulates Native AOT, where the application's JSON options support only the types that it declares.</summary>
[Tier.Unit]
public sealed class WithoutReflectionTests
{
    [Fact]
    public async Task Rejections_keep_their_status_and_extensions_without_JSON_reflection()
    {
        await using var app = await TestApp.StartBareAsync(
            app => app.MapPost("/", _ => Task.CompletedTask).RequireLock("order").RequireIdempotency(new IdempotencyPolicy { RequireKey = true }),
            services => services.ConfigureHttpJsonOptions(json => json.SerializerOptions.TypeInfoResolverChain.Clear())
                .AddRedisLocksWithTestProvider(locking => locking.OnRejected = (rejected, _) =>
                {
                    rejected.ProblemDetails.Extensions["code"] = 7;
                    return ValueTask.CompletedTask;
                }));
        await using var held = await app.Locks.Mutex("order").AcquireAsync(TimeSpan.Zero);

        using var conflict = await app.Http.PostAsync("", ["a"]);
        using var reused = await app.Http.PostAsync("", ["a"], "[]");
        using var withoutKey = await app.Http.PostAsync("", []);

        (await conflict.ShouldBeProblemAsync(HttpStatusCode.Conflict)).GetProperty("code").GetInt32().ShouldBe(7);
        await reused.ShouldBeProblemAsync(HttpStatusCode.UnprocessableEntity);
        await withoutKey.ShouldBeProblemAsync(HttpStatusCode.BadRequest);
    }

    [Fact]
    public async Task Conflict_has_the_same_body_with_and_without_JSON_reflection()
    {
        var withReflection = await ReadConflictAsync(_ => { });
        var withoutReflection = await ReadConflictAsync(json => json.SerializerOptions.TypeInfoResolverChain.Clear());

        withReflection.ShouldContain("\"status\":409");
        withoutReflection.ShouldBe(withReflection);
    }

    private static async Task<string> ReadConflictAsync(Action<JsonOptions> configureJson)
    {
        await using var app = await TestApp.StartBareAsync(
            app => app.MapPost("/", _ => Task.CompletedTask).RequireLock("order"),
            services => services.ConfigureHttpJsonOptions(configureJson).AddRedisLocksWithTestProvider(locking => locking.OnRejected = (rejected, _) =>
            {
                rejected.ProblemDetails.Extensions["traceId"] = "the same in both responses";
                return ValueTask.CompletedTask;
            }));
        await using var held = await app.Locks.Mutex("order").AcquireAsync(TimeSpan.Zero);

        using var response = await app.Http.PostAsync("", content: null);
        return await response.Content.ReadAsStringAsync();
    }
}
