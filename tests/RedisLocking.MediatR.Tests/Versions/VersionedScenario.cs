using System.Runtime.CompilerServices;
using MediatR;
using Microsoft.Extensions.DependencyInjection;
using RedisLocking.TestSupport;

namespace RedisLocking.MediatR.Tests.Versions;

/// <summary>Runs a typical usage scenario and summarizes the result in one line. It runs once for each MediatR version.</summary>
internal static class VersionedScenario
{
    private static readonly TimeSpan MaxHold = TimeSpan.FromSeconds(5);

    public static async Task<string> RunAsync(bool isOutermost)
    {
        var time = new ManualTime();
        var services = new ServiceCollection();
        services.AddRedisLocks().AddSingleton<TimeProvider>(time).AddInMemoryLocking().AddLogging();
        AddMediatR(services, isOutermost);
        services.Configure<LockPolicies>(policies => policies.Default = new LockPolicy { MaxHold = MaxHold });
        services.AddTransient<IRequestHandler<Pay, string>, PayHandler>();
        services.AddTransient<IStreamRequestHandler<Count, string>, CountHandler>();
        await using var provider = services.BuildServiceProvider();
        var sender = provider.GetRequiredService<ISender>();

        var version = typeof(ISender).Assembly.GetName().Version!.Major;
        var response = await sender.Send(new Pay(1, LosesLease: false));
        var streamed = await sender.CreateStream(new Count()).ToListAsync();
        var loss = await LoseLeaseAsync(sender);
        return $"MediatR {version}; {response}; streamed {string.Join(' ', streamed)}; {loss}";
    }

    /// <summary>Registers MediatR and a locked request, as a plugin does after its host has called <c>AddRedisLocks</c>.</summary>
    public static void AddPlugin(IServiceCollection services, bool isOutermost)
    {
        AddMediatR(services, isOutermost);
        services.AddTransient<IRequestHandler<Pay, string>, PayHandler>();
    }

    // Newer versions declare this extension method in a class with a different name, so it's called by reflection.
    private static void AddMediatR(IServiceCollection services, bool isOutermost)
    {
        var configuration = new MediatRServiceConfiguration { TypeEvaluator = _ => false };
        if (!isOutermost)
            configuration.AddLocking();
        configuration.RegisterServicesFromAssemblyContaining<Pay>().AddOpenBehavior(typeof(TokenDroppingBehavior<,>));

        var mediatR = typeof(ISender).Assembly;
        var extensions = mediatR.GetType("Microsoft.Extensions.DependencyInjection.MediatRServiceCollectionExtensions")
            ?? mediatR.GetType("Microsoft.Extensions.DependencyInjection.ServiceCollectionExtensions")!;
        extensions.GetMethod("AddMediatR", [typeof(IServiceCollection), typeof(MediatRServiceConfiguration)])!.Invoke(null, [services, configuration]);
    }

    private static async Task<string> LoseLeaseAsync(ISender sender)
    {
        try
        {
            return await sender.Send(new Pay(1, LosesLease: true)).WaitAsync(TimeSpan.FromSeconds(30));
        }
        catch (LockLostException lost)
        {
            return $"{lost.Name} lost";
        }
    }

    [Locked("order:{Id}")]
    private sealed record Pay(int Id, bool LosesLease) : IRequest<string>;

    [Locked("count")]
    private sealed record Count : IStreamRequest<string>;

    /// <summary>Calls the next step without a cancellation token. The handler must still be canceled when the lease is lost.</summary>
    private sealed class TokenDroppingBehavior<TRequest, TResponse> : IPipelineBehavior<TRequest, TResponse>
        where TRequest : notnull
    {
        public Task<TResponse> Handle(TRequest request, RequestHandlerDelegate<TResponse> next, CancellationToken cancellationToken) => next();
    }

    private sealed class PayHandler(ILockLeaseAccessor accessor, TimeProvider time) : IRequestHandler<Pay, string>
    {
        public async Task<string> Handle(Pay request, CancellationToken cancellationToken)
        {
            if (!request.LosesLease)
                return $"{accessor.Lease!.Name} held";

            // Exceeding MaxHold loses the lease, which must cancel the delay.
            ((ManualTime)time).Advance(MaxHold);
            await Task.Delay(Timeout.InfiniteTimeSpan, cancellationToken);
            return "not canceled";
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
