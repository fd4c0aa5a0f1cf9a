using Medallion.Threading.Redis;
using MediatR;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using StackExchange.Redis;

namespace RedisLocking.Benchmarks.Bursts;

/// <summary>Hosts the application that the burst scenario measures. Only the guard of its endpoint differs between the rows.</summary>
internal static class SignUpApp
{
    public const string Verb = "sign-up-app";
    public const string Users = "/users";
    public const string SlowRoute = "/slow";

    public static async Task RunAsync(SignUpGuard guard, SignUpWork work, string[] arguments)
    {
        var users = new UserTable(work);
        var builder = WebApplication.CreateBuilder(arguments);
        builder.AddRedisLocks();
        builder.Services.AddSingleton(users);
        builder.Services.AddMediatR(configuration => configuration.RegisterServicesFromAssemblyContaining<SignUp>());
        var redis = builder.Configuration.GetConnectionString("Redis")!;
        if (guard is SignUpGuard.Peer)
            builder.Services.AddSingleton<IConnectionMultiplexer>(await ConnectionMultiplexer.ConnectAsync(redis));

        await using var app = builder.Build();
        app.MapGet("/healthz", () => "ok");
        app.MapGet(SlowRoute, () => Task.Delay(500));
        app.MapGet(Users, () => users.Rows);
        app.MapPost(Users + "/{id}", CreateHandler(guard, users));
        await app.RunAsync();
    }

    private static Delegate CreateHandler(SignUpGuard guard, UserTable users) => guard switch
    {
        SignUpGuard.None => (int id) => users.SignUp(id),
        SignUpGuard.Mutex => [Locked("register:{id}")] (int id) => users.SignUp(id),
        SignUpGuard.Permit => [Locked("register:{id}", Permits = 1)] (int id) => users.SignUp(id),
        SignUpGuard.TwoNames => [Locked("register:{id}", "nickname:{id}")] (int id) => users.SignUp(id),
        SignUpGuard.MediatR => (int id, ISender sender, CancellationToken aborted) => sender.Send(new SignUp(id), aborted),
        SignUpGuard.Idempotent => [Idempotent] (int id) => users.SignUp(id),
        SignUpGuard.Peer => SignUpWithPeerAsync,
        _ => throw new ArgumentOutOfRangeException(nameof(guard)),
    };

    private static async Task<IResult> SignUpWithPeerAsync(int id, UserTable users, IConnectionMultiplexer redis)
    {
        try
        {
            await using var handle = await new RedisDistributedLock($"register:{id}", redis.GetDatabase()).TryAcquireAsync();
            return handle is null ? Results.Conflict() : Results.Ok(users.SignUp(id));
        }
        catch (Exception failure) when (failure is RedisException or TimeoutException or AggregateException)
        {
            return Results.StatusCode(StatusCodes.Status503ServiceUnavailable);
        }
    }

    [Locked("register:{Id}")]
    internal sealed record SignUp(int Id) : IRequest<bool>;

    internal sealed class SignUpHandler(UserTable users) : IRequestHandler<SignUp, bool>
    {
        public Task<bool> Handle(SignUp request, CancellationToken cancellationToken) => Task.FromResult(users.SignUp(request.Id));
    }
}
