using System.Runtime.CompilerServices;
using MediatR;
using Microsoft.Extensions.DependencyInjection;
using RedisLocking.TestSupport;

namespace RedisLocking.MediatR.Tests.Versions;

/// <summary>Runs a typical usage scenario and summarizes the result in one line. It runs once for each MediatR version.</summary>
internal static class VersionedScenario
{
    private static readonly TimeSpan MaxHold = TimeSpan.FromSeconds(5);

    public static async Task<string> RunAsync(bool outermost)
    {
        var time = new ManualTime();
        var services = new ServiceCollection();
        services.AddSingleton<TimeProvider>(time).AddInMemoryLocking().AddLogging();
        AddMediatR(services, outermost);
        services.Configure<LockPolicies>(policies => policies.Default = new LockPolicy { MaxHold = MaxHold });
        services.AddTransient<IRequestHandler<Pay, string>, PayHandler>();
        services.AddTransient<IStreamRequestHandler<Count, string>, CountHandler>();
        await using var provider = services.BuildServiceProvider();
        var sender = provider.GetRequiredService<ISender>();

        return string.Join("; ",
            $"MediatR {typeof(ISender).Assembly.GetName().Version!.Major}",
            await sender.Send(new Pay(1, Cancelled: false)),
            $"streamed {string.Join(' ', await sender.CreateStream(new Count()).ToListAsync())}",
            await LoseAsync(sender));
    }

    // Newer versions declare this extension method in a class with a different name, so it's called by reflection.
    private static void AddMediatR(IServiceCollection services, bool outermost)
    {
        var configuration = new MediatRServiceConfiguration { TypeEvaluator = _ => false };
        if (outermost)
            services.AddMediatRLocking();
        else
            configuration.AddLocking();
        configuration.RegisterServicesFromAssemblyContaining<Pay>().AddOpenBehavior(typeof(TokenDroppingBehavior<,>));

        var mediatR = typeof(ISender).Assembly;
        var extensions = mediatR.GetType("Microsoft.Extensions.DependencyInjection.MediatRServiceCollectionExtensions")
            ?? mediatR.GetType("Microsoft.Extensions.DependencyInjection.ServiceCollectionExtensions")!;
        extensions.GetMethod("AddMediatR", [typeof(IServiceCollection), typeof(MediatRServiceConfiguration)])!.Invoke(null, [services, configuration]);
    }

    private static async Task<string> LoseAsync(ISender sender)
    {
        try
        {
            return await sender.Send(new Pay(1, Cancelled: true)).WaitAsync(TimeSpan.FromSeconds(30));
        }
        catch (LockLostException lost)
        {
            return $"{lost.Name} lost";
        }
    }

    [Locked("order:{Id}")]
    private sealed record Pay(int Id, bool Cancelled) : IRequest<string>;

    [Locked("count")]
    private sealed record Count : IStreamRequest<string>;

    private sealed class TokenDroppingBehavior<TRequest, TResponse> : IPipelineBehavior<TRequest, TResponse>
        where TRequest : notnull
    {
        public Task<TResponse> Handle(TRequest request, RequestHandlerDelegate<TResponse> next, CancellationToken cancellationToken) => next();
    }

    private sealed class PayHandler(ILockLeaseAccessor accessor, TimeProvider time) : IRequestHandler<Pay, string>
    {
        public async Task<string> Handle(Pay request, CancellationToken cancellationToken)
        {
            if (!request.Cancelled)
                return $"{accessor.Lease!.Name} held";

            ((ManualTime)time).Advance(MaxHold);
            await Task.Delay(Timeout.InfiniteTimeSpan, cancellationToken);
            return "never told";
        }
    }

    private sealed class CountHandler(ILockLeaseAccessor accessor) : IStreamRequestHandler<Count, string>
    {
        public async IAsyncEnumerable<string> Handle(Count request, [EnumeratorCancellation] CancellationToken cancellationToken)
        {
            yield return $"{accessor.Lease?.Name}";
            await Task.Yield();
            yield return $"{accessor.Lease?.Name}";
        }
    }
}
