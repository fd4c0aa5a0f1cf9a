using MediatR;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using RedisLocking.Optimistic;
using RedisLocking.Server;

namespace RedisLocking.Outage.Tests.Oracle;

/// <summary>Creates the applications that the operations use.</summary>
internal static class Applications
{
    // Without reloading, the concurrent hosts need no file watchers, whose number is limited.
    private static readonly string[] HostArguments = ["--urls=http://127.0.0.1:0", "--hostBuilder:reloadConfigOnChange=false"];

    /// <summary>Creates a builder for an application on a free port, without locks or log output.</summary>
    public static WebApplicationBuilder CreateEmptyBuilder()
    {
        var builder = WebApplication.CreateSlimBuilder(HostArguments);
        builder.Logging.ClearProviders();
        return builder;
    }

    /// <summary>Creates a builder for an application with locks and MediatR.</summary>
    public static WebApplicationBuilder CreateBuilder(TrialSettings settings)
    {
        var builder = CreateEmptyBuilder();
        builder.Configuration["ConnectionStrings:Redis"] = settings.Endpoint;
        builder.AddRedisLocks(configure: settings.Apply);
        builder.Services.AddMediatR(configuration => configuration.RegisterServicesFromAssemblyContaining<PayOrder>());
        return builder;
    }

    public static WebApplication CreateShop(TrialSettings settings, Transcript transcript)
    {
        var builder = CreateBuilder(settings);
        builder.Services.AddSingleton(transcript);
        builder.Services.AddRedisOptimisticStore(settings.Endpoint, settings.Apply);
        builder.Services.Configure<IdempotencyOptions>(options => options.AddPolicy("once", options.DefaultPolicy with { AtMostOnce = true }));

        var app = builder.Build();
        app.MapPost("/locked", [Locked("order")] () => transcript.DoWork());
        app.MapPost("/waiting", [Locked("order", WaitMilliseconds = 60_000)] () => transcript.DoWork());
        app.MapPost("/idempotent", [Idempotent] () => transcript.DoWork());
        app.MapPost("/idempotent-locked", [Idempotent, Locked("order")] () => transcript.DoWork());
        app.MapPost("/at-most-once", [Idempotent(Policy = "once")] () => transcript.DoWork());
        app.MapPost("/mediatr", (ISender sender) => sender.Send(new PayOrder(Id: 1)));
        return app;
    }

    public static WebApplication CreateService(TrialSettings settings) => LockService.Create(
        [.. HostArguments, "--environment=Development", "--Logging:LogLevel:Default=None", $"--Redis:ConnectionString={settings.Endpoint}"],
        services => services.PostConfigure<RedisLockOptions>(settings.Apply).PostConfigure<RedisStoreOptions>(settings.Apply));

    [Locked("order:{Id}")]
    internal sealed record PayOrder(int Id) : IRequest<string>;

    internal sealed class PayOrderHandler(Transcript transcript) : IRequestHandler<PayOrder, string>
    {
        public Task<string> Handle(PayOrder request, CancellationToken cancellationToken) => Task.FromResult(transcript.DoWork());
    }
}
