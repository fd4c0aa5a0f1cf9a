using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using RedisLocking.AspNetCore.Diagnostics;
using RedisLocking.AspNetCore.Endpoints;
using RedisLocking.AspNetCore.Idempotency;
using RedisLocking.AspNetCore.Transactions;
using RedisLocking.Core.Attributes.SetUp;
using RedisLocking.Core.Attributes.Transactions;

namespace RedisLocking.AspNetCore.SetUp;

/// <summary>Runs the startup checks after all endpoints are mapped and before the server starts listening.</summary>
/// <remarks>
/// An application that starts with a released version must still start. Without <c>AddRedisLocks</c>, the checks that those versions didn't have
/// therefore log an error instead of throwing.
/// </remarks>
internal sealed class SetUpCheck(
    IServiceProvider services,
    ApplicationEndpoints application,
    MissingMiddleware missing,
    EndpointFinisher finisher,
    RouteChoices choices,
    ILogger<SetUpCheck> logger) : IStartupFilter
{
    // The two factories add no middleware. The pipeline is built from last to first, so they run before and after the routing middleware
    // is constructed. By then, other startup filters have mapped their endpoints too.
    public Action<IApplicationBuilder> Configure(Action<IApplicationBuilder> next) => app =>
    {
        app.Use(pipeline =>
        {
            application.RestoreSources();
            return pipeline;
        });

        if (services.GetService<IServiceProviderIsService>()?.IsService(typeof(ApplicationTransactions)) is true)
            app.Use(UnsavedChanges.Around);
        next(app);

        app.Use(pipeline =>
        {
            application.Build(app);
            Check();
            return pipeline;
        });
    };

    private void Check()
    {
        var mapped = application.All.ConvertAll(services.GetRequiredService<RazorPages>().Load);
        ThrowIfWrong(mapped, missing.Supplies);

        var locks = services.GetService<EndpointCheck>();
        if (locks is { IsMiddlewareAdded: true } && !missing.Supplies)
            locks.ThrowIfWrong(mapped);
        if (locks is not null && (locks.IsMiddlewareAdded || missing.Supplies))
            locks.Watch(application.GetSources());

        choices.Learn(mapped);
        var completed = mapped.ConvertAll(finisher.AddAttributes);
        ThrowIfAny(choices.FindMistakes(completed));

        var asMapped = mapped.ToHashSet();
        List<Endpoint> finished = [];
        foreach (var endpoint in completed.Concat(new ActionsWithoutEndpoints(services).Find()))
        {
            var shown = EndpointFinisher.NeedsMiddleware(endpoint) ? finisher.ShowArguments(endpoint) : endpoint;

            // The mapped endpoints were validated above.
            var isValid = asMapped.Contains(endpoint) || IsRight(shown);
            if (isValid && EndpointFinisher.NeedsMiddleware(shown))
                finished.Add(shown);
        }

        InteractivePages.Check(services, finished);
        var overruled = mapped.Select(FastEndpointClasses.FindOverruled).OfType<string>();
        if (RecommendedSetUp.IsIn(services))
            ThrowIfAny(overruled);
        var serviceMethods = services.GetService<LockedServiceMethods>()?.FindErrors(mapped) ?? [];
        foreach (var mistake in RouteChoices.FindSharedMethods(completed).Concat(overruled).Concat(serviceMethods))
            logger.Unprotected(mistake);
        services.GetService<ValueCheck>()?.Run(finished);
    }

    private static void ThrowIfAny(IEnumerable<string> mistakes)
    {
        if (mistakes.ToList() is [_, ..] found)
            throw new InvalidOperationException(string.Join(Environment.NewLine, found));
    }

    private bool IsRight(Endpoint endpoint)
    {
        try
        {
            ThrowIfWrong([endpoint], checksSettings: true);
            return true;
        }
        catch (InvalidOperationException mistake) when (!RecommendedSetUp.IsIn(services))
        {
            logger.Unprotected(mistake.Message);
            return false;
        }
    }

    /// <param name="endpoints">The endpoints to validate.</param>
    /// <param name="checksSettings">False to skip the lock and idempotency settings, which are then validated only if their middleware is added.</param>
    private void ThrowIfWrong(List<Endpoint> endpoints, bool checksSettings)
    {
        var unregistered = endpoints.SelectMany(missing.FindUnregistered);
        var ignored = endpoints.SelectMany(FastEndpointClasses.FindUnread);
        AttributeWithoutReader.Refuse(services, unregistered.Concat(ignored));
        if (checksSettings && services.GetService<EndpointCheck>() is { } locks)
        {
            // Skipped for a provider that waits for an application-managed client. That provider is registered and has an idempotency store.
            ProviderCreation.IfReady(services, () => MissingProvider.Require(services));
            locks.ThrowIfWrong(endpoints);
            services.GetService<IdempotentEndpoints>()?.Check(endpoints);

            // A quorum provider has no idempotency store, and [Locked] alone doesn't require one.
            if (endpoints.Find(endpoint => IdempotentEndpoints.Effective(endpoint.Metadata) is not null) is { } idempotent)
            {
                ProviderCreation.IfReady(services, () => _ = services.GetService<IAnswerStore>() ?? throw new InvalidOperationException(
                    $"The endpoint '{idempotent}' is [Idempotent], which needs an {nameof(IAnswerStore)}. Register one, or call builder.AddRedisLocks()."));
            }
        }

        var fenced = endpoints.Where(FencedEndpoints.Includes).Select(endpoint => services.GetRequiredService<FencedEndpoints>().FindMistake(endpoint));
        ThrowIfAny(endpoints.SelectMany(FencedEndpoints.FindHandlerMistakes).Concat(fenced.OfType<string>()));
    }
}
