using System.Net;
using FastEndpoints;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace RedisLocking.SetUp.Tests.Pipelines;

[Tier.System]
public sealed class FastEndpointsTests
{
    [Fact]
    public async Task An_endpoint_and_its_command_run_under_their_locks_and_duplicates_are_refused()
    {
        var builder = WebApplication.CreateBuilder(["--urls=http://127.0.0.1:0"]);
        builder.Logging.ClearProviders();
        var services = builder.Services.AddInMemoryLocking().AddEndpointLocking().AddProblemDetails();
        services.AddFastEndpoints(options => (options.DisableAutoDiscovery, options.Assemblies) = (true, [typeof(Pay).Assembly]));
        #region pipelines-commands-add
        services.AddCommandMiddleware(c => c.Register(typeof(LockMiddleware<,>)));
        #endregion
        await using var app = builder.Build();
        app.UseExceptionHandler();
        #region pipelines-fastendpoints
        app.UseFastEndpoints(c => c.Endpoints.Configurator = ep => ep.Options(b => b.WithLockAttributesOf(ep.EndpointType)));
        #endregion
        await app.StartAsync();
        using var http = new HttpClient { BaseAddress = new Uri(app.Urls.Single()) };
        var locks = app.Services.GetRequiredService<ILockProvider>();

        await using var others = await locks.AllOf(locks.Mutex("order:2"), locks.Mutex("card:3")).AcquireAsync(TimeSpan.Zero);

        (await (await http.PostAsync("pay/1", null)).Content.ReadAsStringAsync()).ShouldBe("card:1 order:1");
        (await http.PostAsync("pay/2", null)).StatusCode.ShouldBe(HttpStatusCode.Conflict);
        (await http.PostAsync("pay/3", null)).StatusCode.ShouldBe(HttpStatusCode.Conflict);
    }

    #region pipelines-commands
    public sealed class LockMiddleware<TCommand, TResult>(IMessageLocks locks) : ICommandMiddleware<TCommand, TResult> where TCommand : ICommand<TResult>
    {
        public Task<TResult> ExecuteAsync(TCommand command, CommandDelegate<TResult> next, CancellationToken ct) => locks.RunAsync(command, _ => next(), ct);
    }
    #endregion

    [Locked("order:{id}")]
    public sealed class Pay : EndpointWithoutRequest
    {
        public override void Configure()
        {
            Post("/pay/{id}");
            AllowAnonymous();
        }

        public override async Task HandleAsync(CancellationToken ct) => await Send.StringAsync(await new Charge(Route<int>("id")).ExecuteAsync(ct), cancellation: ct);
    }

    [Locked("card:{Id}")]
    public sealed record Charge(int Id) : ICommand<string>;

    public sealed class ChargeHandler : ICommandHandler<Charge, string>
    {
        public Task<string> ExecuteAsync(Charge command, CancellationToken ct) => Task.FromResult(string.Join(' ', new LockLeaseAccessor().Leases.Select(lease => lease.Name)));
    }
}
