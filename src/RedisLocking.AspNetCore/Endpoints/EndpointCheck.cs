using Microsoft.AspNetCore.Http.Connections;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Primitives;
using RedisLocking.AspNetCore.Diagnostics;
using RedisLocking.AspNetCore.Values;

namespace RedisLocking.AspNetCore.Endpoints;

/// <summary>
/// Checks the locks of all endpoints before the server listens. A mistake stops the start. If endpoints change later, a
/// mistake is logged, and requests to that endpoint fail.
/// </summary>
internal sealed class EndpointCheck(EndpointLocks locks, RazorPages pages, ILogger<EndpointCheck> logger) : IDisposable
{
    private IDisposable? _changes;

    /// <exception cref="InvalidOperationException">The locks of some endpoints are wrong. The message names each of them.</exception>
    public void Start(EndpointDataSource endpoints)
    {
        var mistakes = FindMistakes(endpoints);
        if (mistakes.Count > 0)
            throw new InvalidOperationException(string.Join(Environment.NewLine, mistakes));

        var changes = ChangeToken.OnChange(endpoints.GetChangeToken, () => Report(endpoints));
        if (Interlocked.CompareExchange(ref _changes, changes, null) is not null)
        {
            changes.Dispose(); // UseLocking was called in several branches. One check of the endpoints is enough.
            return;
        }

        WarnOf(endpoints, static value => value.HasUnknownType, places => logger.UnknownTypes(places));
        WarnOf(endpoints, static value => value.IsNotInModel, places => logger.NotInModel(places));
    }

    public void Dispose() => _changes?.Dispose();

    private void Report(EndpointDataSource endpoints)
    {
        foreach (var mistake in FindMistakes(endpoints))
            logger.WrongEndpoint(mistake);
    }

    // One warning for all, because a locked group may have hundreds of endpoints.
    private void WarnOf(EndpointDataSource endpoints, Func<RequestValue, bool> isDoubtful, Action<string> warn)
    {
        var places = (from endpoint in endpoints.Endpoints.Select(pages.Load).OfType<RouteEndpoint>()
                      from value in locks.Find(endpoint)?.Names.Values.Where(isDoubtful) ?? []
                      select $"{value.Placeholder} of {EndpointLocks.Route(endpoint)}").Distinct(StringComparer.Ordinal).ToList();
        if (places.Count > 0)
            warn(string.Join(", ", places));
    }

    private List<string> FindMistakes(EndpointDataSource endpoints)
    {
        var mistakes = new List<string>();
        foreach (var endpoint in endpoints.Endpoints.Select(pages.Load))
        {
            mistakes.AddRange(RazorPages.FindMistakes(endpoint));
            try
            {
                if (locks.Find(endpoint) is not null && endpoint.Metadata.GetMetadata<HttpConnectionDispatcherOptions>() is { } connections)
                    connections.Transports &= ~HttpTransportType.LongPolling; // No request would hold the lock between two polls.
            }
            catch (InvalidOperationException mistake)
            {
                mistakes.Add(mistake.Message);
            }
        }

        // The lock of an endpoint with a mistake cannot be read.
        return mistakes.Count > 0 ? mistakes : [.. ChosenRoutes.FindUnlocked(endpoints.Endpoints.Select(pages.Load), locks.Find)];
    }
}
