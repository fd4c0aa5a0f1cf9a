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
    EndpointPipeline endpointPipeline,
    EndpointFinisher finisher,
    RouteSelectionRegistry selections,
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
            app.Use(UnsavedChangesMiddleware.Wrap);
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
        ThrowIfInvalid(mapped, endpointPipeline.AddsMiddleware);

        var locks = services.GetService<EndpointCheck>();
        if (locks is { IsMiddlewareAdded: true } && !endpointPipeline.AddsMiddleware)
            locks.ThrowIfInvalid(mapped);
        if (locks is not null && (locks.IsMiddlewareAdded || endpointPipeline.AddsMiddleware))
            locks.Watch(application.GetSources());

        selections.RecordHandlers(mapped);
        var completed = mapped.ConvertAll(finisher.AddAttributes);
        ThrowIfAny(selections.FindErrors(completed));

        var originals = mapped.ToHashSet();
        List<Endpoint> finished = [];
        foreach (var endpoint in completed.Concat(new ActionsWithoutEndpoints(services).CreateEndpoints()))
        {
            var prepared = EndpointFinisher.NeedsMiddleware(endpoint) ? finisher.AddArgumentCheck(endpoint) : endpoint;

            // The mapped endpoints were validated above.
            var isValid = originals.Contains(endpoint) || TryValidate(prepared);
            if (isValid && EndpointFinisher.NeedsMiddleware(prepared))
                finished.Add(prepared);
        }

        InteractivePages.Check(services, finished);
        var overriddenLocks = mapped.Select(FastEndpointClasses.FindOverriddenLock).OfType<string>();
        if (RecommendedSetUp.IsRegistered(services))
            ThrowIfAny(overriddenLocks);
        var serviceMethods = services.GetService<LockedServiceMethods>()?.FindErrors(mapped) ?? [];
        foreach (var error in RouteSelectionRegistry.FindSharedMethods(completed).Concat(overriddenLocks).Concat(serviceMethods))
            logger.Unprotected(error);
        services.GetService<ValueCheck>()?.Run(finished);
    }

    private static void ThrowIfAny(IEnumerable<string> errors)
    {
        if (errors.ToList() is [_, ..] found)
            throw new InvalidOperationException(string.Join(Environment.NewLine, found));
    }

    private bool TryValidate(Endpoint endpoint)
    {
        try
        {
            ThrowIfInvalid([endpoint], checksSettings: true);
            return true;
        }
        catch (InvalidOperationException error) when (!RecommendedSetUp.IsRegistered(services))
        {
            logger.Unprotected(error.Message);
            return false;
        }
    }

    /// <summary>Throws if an attribute of an endpoint is invalid, or lacks the services that enforce it.</summary>
    /// <param name="endpoints">The endpoints to validate.</param>
    /// <param name="checksSettings">False to skip the lock and idempotency settings, which are then validated only if their middleware is added.</param>
    private void ThrowIfInvalid(List<Endpoint> endpoints, bool checksSettings)
    {
        var unregistered = endpoints.SelectMany(endpointPipeline.FindUnregistered);
        var ignored = endpoints.SelectMany(FastEndpointClasses.FindIgnoredAttributes);
        AttributeWithoutReader.ThrowIfUnhandled(services, unregistered.Concat(ignored));
        if (checksSettings && services.GetService<EndpointCheck>() is { } locks)
        {
            // Skipped for a provider that waits for an application-managed client. That provider is registered and has an idempotency store.
            ProviderCreation.RunIfReady(services, () => MissingProvider.GetProviderOrThrow(services));
            locks.ThrowIfInvalid(endpoints);
            services.GetService<IdempotentEndpoints>()?.Check(endpoints);

            // A quorum provider has no idempotency store, and [Locked] alone doesn't require one.
            if (endpoints.Find(endpoint => IdempotentEndpoints.FindEffectiveAttribute(endpoint.Metadata) is not null) is { } idempotent)
                ProviderCreation.RunIfReady(services, () => ThrowIfNoResponseStore(idempotent));
        }

        var fencedErrors = endpoints
            .Where(FencedEndpoints.IsFenced)
            .Select(endpoint => services.GetRequiredService<FencedEndpoints>().Validate(endpoint))
            .OfType<string>();
        ThrowIfAny(endpoints.SelectMany(FencedEndpoints.ValidatePageHandlers).Concat(fencedErrors));
    }

    private void ThrowIfNoResponseStore(Endpoint idempotent)
    {
        if (services.GetService<IAnswerStore>() is null)
        {
            throw new InvalidOperationException(
                $"The endpoint '{idempotent}' is [Idempotent], which needs an {nameof(IAnswerStore)}. Register one, or call builder.AddRedisLocks().");
        }
    }
}
