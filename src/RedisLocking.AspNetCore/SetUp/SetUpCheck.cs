using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using RedisLocking.AspNetCore.Endpoints;
using RedisLocking.AspNetCore.Idempotency;
using RedisLocking.AspNetCore.Transactions;
using RedisLocking.Core.Attributes.SetUp;

namespace RedisLocking.AspNetCore.SetUp;

/// <summary>Stops the start if the attribute of an endpoint cannot have its effect. It runs when all endpoints are mapped, before the server listens.</summary>
internal sealed class SetUpCheck(IServiceProvider services, MissingMiddleware missing) : IStartupFilter
{
    public Action<IApplicationBuilder> Configure(Action<IApplicationBuilder> next) => app =>
    {
        next(app);
        if (services.GetService<EndpointDataSource>() is { } endpoints)
            Check(endpoints);
    };

    private void Check(EndpointDataSource source)
    {
        var endpoints = source.Endpoints.Select(services.GetRequiredService<RazorPages>().Load).ToList();
        AttributeWithoutReader.Refuse(services, endpoints.SelectMany(missing.FindUnregistered).Concat(endpoints.SelectMany(FastEndpointClasses.FindUnread)));
        InteractivePages.Check(services, endpoints.Where(EndpointGuard.NeedsMiddleware));
        if (missing.Supplies)
            CheckSupplied(source, endpoints);

        var fenced = endpoints.Where(FencedEndpoints.Includes).Select(endpoint => services.GetRequiredService<FencedEndpoints>().FindMistake(endpoint)).OfType<string>();
        List<string> mistakes = [.. endpoints.SelectMany(FencedEndpoints.FindHandlerMistakes), .. fenced, .. ChosenRoutes.FindMistakes(source.Endpoints)];
        if (mistakes.Count > 0)
            throw new InvalidOperationException(string.Join(Environment.NewLine, mistakes));
    }

    // Otherwise UseLocking and UseIdempotency check this.
    private void CheckSupplied(EndpointDataSource source, List<Endpoint> endpoints)
    {
        // A provider that waits for the application's own client is registered, and has a store for answers.
        var waitsForClient = ProviderCreation.MayBlock(services);
        if (!waitsForClient)
            MissingProvider.Require(services);
        services.GetRequiredService<EndpointCheck>().Start(source);
        services.GetRequiredService<IdempotentEndpoints>().Check(source);

        // A quorum has no store for answers, and needs none for [Locked].
        var idempotent = endpoints.Find(endpoint => IdempotentEndpoints.Effective(endpoint.Metadata) is not null);
        if (idempotent is not null && !waitsForClient && services.GetService<IAnswerStore>() is null)
            throw new InvalidOperationException($"The endpoint '{idempotent}' is [Idempotent], which needs an {nameof(IAnswerStore)}. Register one, or call builder.Services.AddRedisLocking(…).");
    }
}
