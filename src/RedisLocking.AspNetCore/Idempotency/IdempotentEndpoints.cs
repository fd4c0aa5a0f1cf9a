using System.Runtime.CompilerServices;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using RedisLocking.AspNetCore.Diagnostics;
using RedisLocking.AspNetCore.Endpoints;
using RedisLocking.AspNetCore.Values;
using RedisLocking.Core.Attributes.Policies;
using RedisLocking.Core.Attributes.SetUp;

namespace RedisLocking.AspNetCore.Idempotency;

/// <summary>Reads the idempotency settings of endpoints, and caches them for the lifetime of each endpoint.</summary>
internal sealed class IdempotentEndpoints
{
    private readonly ConditionalWeakTable<Endpoint, IdempotentEndpoint?> _known = [];
    private readonly ConditionalWeakTable<Endpoint, IdempotentEndpoint?>.CreateValueCallback _read;
    private readonly IServiceProvider _services;
    private readonly RazorPages _pages;
    private readonly IOptions<IdempotencyOptions> _options;
    private readonly AnswerStoreCheck _stores;
    private readonly FirstReport _storesChecked = new();
    private readonly ILogger _logger;
    private readonly IHostEnvironment? _host;
    private readonly EndpointDataSource? _all;

    public IdempotentEndpoints(
        IServiceProvider services,
        RazorPages pages,
        IOptions<IdempotencyOptions> options,
        AnswerStoreCheck stores,
        ILogger<IdempotentEndpoints> logger,
        IHostEnvironment? host = null,
        EndpointDataSource? all = null)
    {
        _services = services;
        _pages = pages;
        _options = options;
        _stores = stores;
        _logger = logger;
        _host = host;
        _all = all;
        _read = endpoint => Effective(endpoint.Metadata) is { } idempotent ? Read(endpoint, idempotent) : null;
    }

    private string Application => _options.Value.Application ?? _host?.ApplicationName ?? "";

    /// <summary>Returns the attribute that applies, or null if there's none or the endpoint disables idempotency.</summary>
    public static IdempotentAttribute? Effective(IReadOnlyList<object> metadata) =>
        EffectiveAttribute<IdempotentAttribute, DisableIdempotencyAttribute>.Of(metadata);

    /// <summary>Returns the policy of an endpoint that has the specified attribute.</summary>
    /// <exception cref="ArgumentException">The attribute is invalid.</exception>
    public static IdempotencyPolicy Policy(IReadOnlyList<object> metadata, IdempotentAttribute idempotent, IdempotencyOptions options) =>
        InlinePolicy(metadata, idempotent) ?? options.For(idempotent);

    /// <summary>Returns the settings of the endpoint, or null if it isn't idempotent.</summary>
    /// <exception cref="InvalidOperationException">The settings are invalid.</exception>
    public IdempotentEndpoint? Find(Endpoint endpoint) =>
        endpoint.Metadata.GetMetadata<IdempotentAttribute>() is null ? null : _known.GetValue(endpoint, _read);

    /// <summary>Validates all endpoints before the web server starts listening, so that invalid settings cause startup to fail.</summary>
    /// <exception cref="InvalidOperationException">Settings are invalid. The message lists each affected endpoint.</exception>
    public void Check(IEnumerable<Endpoint> endpoints)
    {
        var mistakes = new List<string>();
        var hasAny = false;
        foreach (var endpoint in endpoints.Select(_pages.Load))
        {
            mistakes.AddRange(FindHandlerMistakes(endpoint));
            try
            {
                hasAny |= Find(endpoint) is not null;
            }
            catch (InvalidOperationException mistake)
            {
                mistakes.Add(mistake.Message);
            }
        }

        if (mistakes.Count > 0)
            throw new InvalidOperationException(string.Join(Environment.NewLine, mistakes));

        if (hasAny && _storesChecked.TryTake())
            _stores.Run(Application);
    }

    private static IdempotencyPolicy? InlinePolicy(IReadOnlyList<object> metadata, IdempotentAttribute idempotent) =>
        metadata.OfType<InlineIdempotencyPolicy>().LastOrDefault(inline => inline.Idempotent == idempotent)?.Policy;

    private IdempotentEndpoint Read(Endpoint endpoint, IdempotentAttribute idempotent)
    {
        if (endpoint.IsHubOrGrpc())
            throw Mistake("It is a SignalR hub or a gRPC method, whose responses cannot be stored.", innerException: null);

        try
        {
            var name = InlinePolicy(endpoint.Metadata, idempotent) is not null ? "own" : idempotent.Policy ?? "default";
            var policy = Policy(endpoint.Metadata, idempotent, _options.Value);
            if (policy is { AtMostOnce: true, WhenUnavailable: WhenUnavailable.Proceed })
                throw Mistake("Its policy has AtMostOnce, but WhenUnavailable.Proceed would run a request again. Remove one of them.", innerException: null);

            var identity = new Lazy<EndpointIdentity>(() => Identify(endpoint), LazyThreadSafetyMode.PublicationOnly);
            return new IdempotentEndpoint(endpoint, policy, new RequestTags(EndpointLocks.Route(endpoint), name), identity)
            {
                Key = policy.Key is { } key
                    ? new KeyTemplate(key, new EndpointBindings(endpoint, _services), policy.RequireKey) { LeavesBadForms = RecommendedSetUp.IsIn(_services) }
                    : null,
                HeaderNeverSent = idempotent.ExplicitRequireKey is null && RecommendedSetUp.IsIn(_services) ? new() : null,
            };
        }
        catch (Exception mistake) when (mistake is FormatException or ArgumentException)
        {
            throw Mistake(mistake.Message, mistake);
        }

        InvalidOperationException Mistake(string what, Exception? innerException) =>
            new($"The endpoint '{endpoint.DisplayName}' cannot be [Idempotent]. {what}", innerException);
    }

    private EndpointIdentity Identify(Endpoint endpoint)
    {
        var identity = new EndpointIdentity(Application, endpoint, _all?.Endpoints ?? []);
        if (identity.HasLookalike)
            _logger.TwinsLookAlike(EndpointLocks.Route(endpoint));
        return identity;
    }

    /// <summary>
    /// Reports idempotency attributes on page handler methods. They have no effect there, because ASP.NET Core selects the method after all
    /// middleware has run.
    /// </summary>
    private static IEnumerable<string> FindHandlerMistakes(Endpoint endpoint) =>
        RazorPages.HandlersWith(endpoint, typeof(IdempotentAttribute), typeof(DisableIdempotencyAttribute)).Select(handler =>
            $"{handler} cannot be [Idempotent] by itself, and cannot disable the idempotency of the page. "
            + "Put [Idempotent] on the page model. A GET needs no key.");
}
