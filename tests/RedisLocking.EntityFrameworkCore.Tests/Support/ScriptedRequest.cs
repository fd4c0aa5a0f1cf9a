using MediatR;

namespace RedisLocking.EntityFrameworkCore.Tests.Support;

/// <summary>Represents a locked MediatR request whose handler and behavior are delegates.</summary>
/// <param name="Name">The name of the lock.</param>
/// <param name="Handle">The handler.</param>
[Locked("{Name}")]
internal sealed record ScriptedRequest(string Name, Func<Task> Handle) : IRequest
{
    /// <summary>Gets the behavior, which runs under the lock and receives the rest of the pipeline.</summary>
    public Func<Func<Task>, Task> Behave { get; init; } = next => next();

    public static IServiceCollection AddTo(IServiceCollection services) => services
        .AddScoped<ISender, Mediator>()
        .AddSingleton(typeof(IPipelineBehavior<,>), typeof(Behavior<,>))
        .AddSingleton<IRequestHandler<ScriptedRequest>, Handler>()
        .AddSingleton<IRequestHandler<Waiting>, Handler>();

    /// <summary>Represents a request that waits for its lock.</summary>
    [Locked("{Name}", WaitMilliseconds = 600_000)]
    internal sealed record Waiting(string Name, Func<Task> Handle) : IRequest;

    private sealed class Handler : IRequestHandler<ScriptedRequest>, IRequestHandler<Waiting>
    {
        public Task Handle(ScriptedRequest request, CancellationToken cancellationToken) => request.Handle();

        public Task Handle(Waiting request, CancellationToken cancellationToken) => request.Handle();
    }

    private sealed class Behavior<TRequest, TResponse> : IPipelineBehavior<TRequest, TResponse>
        where TRequest : notnull
    {
        public async Task<TResponse> Handle(TRequest request, RequestHandlerDelegate<TResponse> next, CancellationToken cancellationToken)
        {
            if (request is not ScriptedRequest scripted)
                return await next(cancellationToken);

            await scripted.Behave(() => next(cancellationToken));
            return default!;
        }
    }
}
