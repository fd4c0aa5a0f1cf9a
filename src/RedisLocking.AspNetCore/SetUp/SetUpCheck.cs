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

/// <summary>Checks the finished application. It runs when all endpoints are mapped, before the server listens.</summary>
/// <remarks>
/// Programs that earlier releases let start must still start. So without <c>AddRedisLocks</c>, a mistake that those did not look for is an
/// error in the log.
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
            if ((asMapped.Contains(endpoint) || IsRight(shown)) && EndpointFinisher.NeedsMiddleware(shown))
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

    /// <param name="endpoints">The endpoints.</param>
    /// <param name="checksSettings">False if they are checked only when <c>UseLocking</c> or <c>UseIdempotency</c> is called.</param>
    private void ThrowIfWrong(List<Endpoint> endpoints, bool checksSettings)
    {
        AttributeWithoutReader.Refuse(services, endpoints.SelectMany(missing.FindUnregistered).Concat(endpoints.SelectMany(FastEndpointClasses.FindUnread)));
        if (checksSettings && services.GetService<EndpointCheck>() is { } locks)
        {
            // A provider that waits for the application's own client is registered, and has a store for answers.
            ProviderCreation.IfReady(services, () => MissingProvider.Require(services));
            locks.ThrowIfWrong(endpoints);
            services.GetService<IdempotentEndpoints>()?.Check(endpoints);

            // A quorum has no store for answers, and needs none for [Locked].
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
