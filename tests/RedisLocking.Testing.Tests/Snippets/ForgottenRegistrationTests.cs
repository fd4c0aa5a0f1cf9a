using System.Net;
using MediatR;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.TestHost;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using RedisLocking.TestSupport;

namespace RedisLocking.Testing.Tests.Snippets;

/// <summary>Verifies that the conflict test in docs/testing.md passes only for a host that calls <c>AddRedisLocks</c>.</summary>
[Tier.Unit]
public sealed class ForgottenRegistrationTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Conflict_test_passes_if_the_host_calls_AddRedisLocks(bool usesMediatR) =>
        (await PostWhileLockIsHeldAsync(usesMediatR, builder => builder.AddRedisLocks())).ShouldBe(HttpStatusCode.Conflict);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Conflict_test_fails_with_the_remedy_if_the_host_does_not_call_AddRedisLocks(bool usesMediatR)
    {
        var failure = await Should.ThrowAsync<InvalidOperationException>(() => PostWhileLockIsHeldAsync(usesMediatR, _ => { }));

        failure.Message.ShouldContain("Call builder.AddRedisLocks()");
    }

    [Fact]
    public async Task In_memory_locks_under_a_test_server_log_no_warning_in_Production()
    {
        using var log = new RecordedLog(LogLevel.Warning);
        var builder = CreateBuilder();
        builder.Configuration.AddInMemoryCollection([new("ConnectionStrings:Redis", "127.0.0.1:1")]);
        builder.AddRedisLocks();
        builder.Services.AddSingleton<ILoggerFactory>(log).AddInMemoryLocking();
        await using var app = builder.Build();

        app.Services.GetRequiredService<ILockProvider>().ShouldBeOfType<InMemoryLockProvider>();

        log.Lines.ShouldBeEmpty();
    }

    private static WebApplicationBuilder CreateBuilder()
    {
        var builder = WebApplication.CreateSlimBuilder(new WebApplicationOptions { EnvironmentName = "Production" });
        builder.Logging.ClearProviders();
        builder.WebHost.UseTestServer();
        return builder;
    }

    private static async Task<HttpStatusCode> PostWhileLockIsHeldAsync(bool usesMediatR, Action<WebApplicationBuilder> register)
    {
        using var locks = new TestLocks();
        var builder = CreateBuilder();
        if (usesMediatR)
            builder.Services.AddTransient<ISender, Mediator>().AddTransient<IRequestHandler<Register>, RegisterHandler>();
        register(builder);
        builder.Services.AddTestLocking(locks);
        await using var app = builder.Build();
        if (usesMediatR)
            app.MapPost("/users", (ISender sender) => sender.Send(new Register()));
        else
            app.MapPost("/users", [Locked("register:ada")] () => { });
        await app.StartAsync();

        using var otherHolder = locks.Hold("register:ada");
        using var client = app.GetTestClient();
        using var response = await client.PostAsync("/users", content: null);
        return response.StatusCode;
    }

    [Locked("register:ada")]
    private sealed record Register : IRequest;

    private sealed class RegisterHandler : IRequestHandler<Register>
    {
        public Task Handle(Register request, CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
