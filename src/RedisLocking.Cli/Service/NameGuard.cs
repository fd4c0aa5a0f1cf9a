using System.Collections.Concurrent;
using System.Net;
using System.Text.Json;
using System.Text.RegularExpressions;
using RedisLocking.Cli.Output;

namespace RedisLocking.Cli.Service;

/// <summary>
/// Verifies that a lock name in a URL path reaches the lock service unchanged. A proxy that removes a path prefix can also merge slashes and resolve dot
/// segments, which would make the request refer to a different lock. The name is therefore also sent in a header, but a proxy can remove that header
/// or change the route.
/// </summary>
internal sealed partial class NameGuard(ServiceClient client)
{
    private const string Header = "RedisLocking-Name";

    private readonly ConcurrentDictionary<LockName, bool> _verified = new();

    /// <summary>Sends a request with a name in its path.</summary>
    /// <inheritdoc cref="ServiceClient.CallAsync"/>
    public async Task<T> CallAsync<T>(
        LockName name, HttpRequestMessage request, TimeSpan timeout, Func<HttpResponseMessage, ProblemBody?, CancellationToken, Task<T>> read,
        CancellationToken cancellationToken)
    {
        // The HTTP client resolves this segment, and the resulting 404 would be reported as a free lock.
        if (name.Value == "..")
            throw CommandException.Usage("the name '..' cannot be sent to the lock service in a URL. Use another name, or use --redis.");

        // If a proxy might change the name, verify it in advance: the "held" and "free" responses don't contain it, and a forced release can't be undone.
        if (FragileNameRegex().IsMatch(name.Value) && !_verified.ContainsKey(name))
        {
            await VerifyNameAsync(name, timeout, cancellationToken).ConfigureAwait(false);
            _verified[name] = true;
        }

        return await SendAsync(name, request, timeout, read, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Sends a request, and throws if its response is for a different name. A lease that was acquired for that name is released.</summary>
    private Task<T> SendAsync<T>(
        LockName name, HttpRequestMessage request, TimeSpan timeout, Func<HttpResponseMessage, ProblemBody?, CancellationToken, Task<T>> read,
        CancellationToken cancellationToken)
    {
        request.Headers.Add(Header, Uri.EscapeDataString(name.Value));
        return client.SendAsync(name, request, timeout, CheckAsync, cancellationToken);

        async Task<T> CheckAsync(HttpResponseMessage response, ProblemBody? problem, CancellationToken token)
        {
            NamedBody? body = null;
            if (problem is null)
                body = await ReadNamedBodyAsync(response, token).ConfigureAwait(false);

            if (body is null)
                return await read(response, problem, token).ConfigureAwait(false);

            // If a proxy reduces a name such as "/" to nothing, the response is the list of all locks, which has no name.
            var nameIfMissing = IsChangedByNormalization(name) ? "" : name.Value;
            var receivedName = body.Name ?? nameIfMissing;
            if (receivedName == name.Value)
                return await read(response, problem, token).ConfigureAwait(false);
            if (body.Lease is not null)
                await client.TryReleaseAsync(name, body.Lease, timeout).ConfigureAwait(false);
            throw CreateNameChangedException($"received the name '{receivedName}' instead of '{name}'");
        }
    }

    /// <summary>Verifies a name by reading the job with that name, which has no side effects and always returns the name.</summary>
    private Task<HttpStatusCode> VerifyNameAsync(LockName name, TimeSpan timeout, CancellationToken cancellationToken)
    {
        var job = new HttpRequestMessage(HttpMethod.Get, ServicePaths.Job(name));
        return SendAsync(name, job, timeout, ReadStatusAsync, cancellationToken);

        Task<HttpStatusCode> ReadStatusAsync(HttpResponseMessage response, ProblemBody? problem, CancellationToken token)
        {
            // The service returns a status for every job, so its 404 means that the path has left the route.
            if (problem is { Code: "not-found" } && IsChangedByNormalization(name))
                throw CreateNameChangedException($"would receive a different name than '{name}'");
            if (response.StatusCode == HttpStatusCode.NotFound || ServiceClient.IsTransient(response.StatusCode))
                throw client.CreateResponseException(name, response, problem);

            return Task.FromResult(response.StatusCode);
        }
    }

    /// <summary>Returns whether the name has a dot segment, as in <c>a/../b</c>, or an empty segment before its last one, as in <c>a//b</c>.</summary>
    private static bool IsChangedByNormalization(LockName name)
    {
        var segments = name.Value.Split('/');
        var hasDotSegment = segments.Any(segment => segment is "." or "..");
        return hasDotSegment || segments.SkipLast(1).Any(segment => segment.Length == 0);
    }

    private static async Task<NamedBody?> ReadNamedBodyAsync(HttpResponseMessage response, CancellationToken cancellationToken)
    {
        if (response.Content.Headers.ContentType?.MediaType != "application/json")
            return null;

        var json = await response.Content.ReadAsByteArrayAsync(cancellationToken).ConfigureAwait(false);
        return JsonSerializer.Deserialize(json, ServiceJson.Default.NamedBody);
    }

    private CommandException CreateNameChangedException(string description) =>
        CommandException.Usage(
            $"the lock service at {client.Address} {description}, because a proxy changes the path. Configure the proxy to forward the path unchanged.");

    /// <summary>Matches an empty segment, a dot segment, or a character whose meaning changes when a path is decoded.</summary>
    [GeneratedRegex(@"(^|/)\.{0,2}/|/\.{1,2}$|[%?#;\\]", RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex FragileNameRegex();
}
