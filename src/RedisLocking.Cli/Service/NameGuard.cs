using System.Collections.Concurrent;
using System.Net;
using System.Text.Json;
using System.Text.RegularExpressions;
using RedisLocking.Cli.Output;

namespace RedisLocking.Cli.Service;

/// <summary>
/// Verifies that the service receives the lock name in a path unchanged. A proxy that removes a path prefix can also merge slashes and resolve dot
/// segments. The service restores the name from a header, but its released versions don't.
/// </summary>
internal sealed partial class NameGuard(ServiceClient client)
{
    private const string Header = "RedisLocking-Name";

    private readonly ConcurrentDictionary<LockName, bool> _arrived = new();

    /// <summary>Sends a request with a name in its path.</summary>
    /// <inheritdoc cref="ServiceClient.CallAsync"/>
    public async Task<T> CallAsync<T>(
        LockName name, HttpRequestMessage request, TimeSpan within, Func<HttpResponseMessage, ProblemBody?, CancellationToken, Task<T>> read,
        CancellationToken cancellationToken)
    {
        // Verify a fragile name in advance, because the "held" and "free" responses don't contain the name, and a forced release can't be undone.
        if (Fragile().IsMatch(name.Value) && !_arrived.ContainsKey(name))
        {
            await TryNameAsync(name, within, cancellationToken).ConfigureAwait(false);
            _arrived[name] = true;
        }

        return await SendAsync(name, request, within, read, cancellationToken).ConfigureAwait(false);
    }

    private Task<T> SendAsync<T>(
        LockName name, HttpRequestMessage request, TimeSpan within, Func<HttpResponseMessage, ProblemBody?, CancellationToken, Task<T>> read,
        CancellationToken cancellationToken)
    {
        request.Headers.Add(Header, Uri.EscapeDataString(name.Value));
        return client.SendAsync(name, request, within, CheckAsync, cancellationToken);

        async Task<T> CheckAsync(HttpResponseMessage response, ProblemBody? problem, CancellationToken cancel)
        {
            var body = problem is null ? await NamedBodyOfAsync(response, cancel).ConfigureAwait(false) : null;

            // If a proxy reduces a name such as "/" to nothing, the response is the list of all locks, which has no name.
            var got = body?.Name ?? (DetourLike(name) is not null ? "" : name.Value);
            if (body is null || got == name.Value)
                return await read(response, problem, cancel).ConfigureAwait(false);
            if (body.Lease is not null)
                await client.TryReleaseAsync(name, body.Lease, within).ConfigureAwait(false);
            throw Changed($"received the name '{got}' instead of '{name}'");
        }
    }

    /// <summary>Verifies a name by reading the job with that name, which has no side effects and always returns the name.</summary>
    private async Task TryNameAsync(LockName name, TimeSpan within, CancellationToken cancellationToken)
    {
        var job = new HttpRequestMessage(HttpMethod.Get, ServicePaths.Job(name));
        var status = await SendAsync(name, job, within, StatusAsync, cancellationToken).ConfigureAwait(false);
        if (status != HttpStatusCode.NotFound || DetourLike(name) is not { } detour)
            return;

        // The first two service versions have no jobs. The probe path reaches a route only through a proxy that would also change the name.
        status = await client.SendAsync(name, new HttpRequestMessage(HttpMethod.Get, detour), within, StatusAsync, cancellationToken)
            .ConfigureAwait(false);
        if (status == HttpStatusCode.OK)
            throw Changed($"would receive a different name than '{name}'");

        Task<HttpStatusCode> StatusAsync(HttpResponseMessage response, ProblemBody? problem, CancellationToken cancel) =>
            ServiceClient.MayPass(response.StatusCode) ? throw client.Unexpected(name, response, problem) : Task.FromResult(response.StatusCode);
    }

    private static string? DetourLike(LockName name)
    {
        var segments = name.Value.Split('/');
        if (segments.Any(segment => segment is "." or ".."))
            return "v1/.%2Fservice";
        return segments.SkipLast(1).Any(segment => segment.Length == 0) ? "v1/%2Fservice" : null;
    }

    private static async Task<NamedBody?> NamedBodyOfAsync(HttpResponseMessage response, CancellationToken cancellationToken) =>
        response.Content.Headers.ContentType?.MediaType == "application/json"
            ? JsonSerializer.Deserialize(await response.Content.ReadAsByteArrayAsync(cancellationToken).ConfigureAwait(false), ServiceJson.Default.NamedBody)
            : null;

    private FailedException Changed(string what) =>
        FailedException.Usage(
            $"the lock service at {client.Address} {what}, because a proxy changes the path. Configure the proxy to forward the path unchanged.");

    /// <summary>Matches an empty segment, a dot segment, or a character whose meaning changes when a path is decoded.</summary>
    [GeneratedRegex(@"(^|/)\.{0,2}/|/\.{1,2}$|[%?#;\\]", RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex Fragile();
}
