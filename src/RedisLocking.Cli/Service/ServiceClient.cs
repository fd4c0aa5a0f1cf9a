using System.Net;
using System.Net.Http.Headers;
using System.Text.Json;
using RedisLocking.Cli.Output;

namespace RedisLocking.Cli.Service;

/// <summary>Calls the lock service, and classifies failures as usage errors, service errors or unknown results.</summary>
internal sealed class ServiceClient : IDisposable
{
    /// <summary>The placeholder for a request that isn't for a named lock. Error messages omit it.</summary>
    public const string AnyLock = "*";

    private readonly HttpClient _http;
    private readonly TimeProvider _clock;
    private readonly NameGuard _names;

    public ServiceClient(Uri address, string? apiKey, TimeProvider clock)
    {
        _clock = clock;
        _names = new NameGuard(this);
        _http = new HttpClient(new SocketsHttpHandler { AllowAutoRedirect = false })
        {
            BaseAddress = address.AbsoluteUri.EndsWith('/') ? address : new Uri(address.AbsoluteUri + "/"),
            Timeout = Timeout.InfiniteTimeSpan,
        };
        if (apiKey is not null)
            _http.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue("Bearer", apiKey);
    }

    public Uri Address => _http.BaseAddress!;

    /// <summary>
    /// Sends a request and reads its response, both within the timeout. If the path contains the lock name, the request goes through
    /// <see cref="NameGuard"/>, which can send additional requests first, each with the same timeout.
    /// </summary>
    /// <param name="name">The lock that the request is for, or <see cref="AnyLock"/>. It appears in the message of an exception.</param>
    /// <param name="request">The request.</param>
    /// <param name="timeout">The timeout.</param>
    /// <param name="read">
    /// Reads the response. It can treat a problem as a normal result, and throws the exception from <see cref="CreateResponseException"/> for the others.
    /// </param>
    /// <param name="cancellationToken">Cancels the call.</param>
    /// <exception cref="LockUnavailableException">The service or its store didn't respond.</exception>
    /// <exception cref="CommandException">The service rejected the request.</exception>
    public Task<T> CallAsync<T>(
        LockName name, HttpRequestMessage request, TimeSpan timeout, Func<HttpResponseMessage, ProblemBody?, CancellationToken, Task<T>> read,
        CancellationToken cancellationToken) =>
        ServicePaths.HasName(request, name)
            ? _names.CallAsync(name, request, timeout, read, cancellationToken)
            : SendAsync(name, request, timeout, read, cancellationToken);

    /// <summary>Tries once to release a lease that the tool won't use. If that fails, the lease expires.</summary>
    public async Task TryReleaseAsync(LockName name, string handle, TimeSpan timeout)
    {
        var release = new HttpRequestMessage(HttpMethod.Delete, ServicePaths.Lease(new LeaseHandle(handle)));
        Task releasing = SendAsync(name, release, timeout, (_, _, _) => Task.FromResult(true), CancellationToken.None);
        await releasing.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>Sends a request without the <see cref="NameGuard"/>.</summary>
    /// <inheritdoc cref="CallAsync"/>
    public async Task<T> SendAsync<T>(
        LockName name, HttpRequestMessage request, TimeSpan timeout, Func<HttpResponseMessage, ProblemBody?, CancellationToken, Task<T>> read,
        CancellationToken cancellationToken)
    {
        using var deadline = new CancellationTokenSource(timeout, _clock);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, cancellationToken);
        try
        {
            using var response = await _http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, linked.Token).ConfigureAwait(false);
            ProblemBody? problem = null;
            if (!response.IsSuccessStatusCode)
                problem = await ReadProblemAsync(response, linked.Token).ConfigureAwait(false);

            return await read(response, problem, linked.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException exception) when (deadline.IsCancellationRequested && !cancellationToken.IsCancellationRequested)
        {
            throw CreateUnavailableException(name, $"did not respond within {Values.DurationText.FormatRounded(timeout)}", exception);
        }
        catch (Exception error) when (error is HttpRequestException or IOException)
        {
            throw CreateUnavailableException(name, $"could not be reached ({error.Message})", error);
        }
        catch (JsonException error)
        {
            throw CreateUnavailableException(name, "sent a response that is not from a lock service", error);
        }
    }

    /// <summary>Opens a streaming response. The caller must dispose it.</summary>
    /// <inheritdoc cref="CallAsync"/>
    public async Task<HttpResponseMessage> OpenAsync(LockName name, HttpRequestMessage request, TimeSpan timeout, CancellationToken cancellationToken)
    {
        using var deadline = new CancellationTokenSource(timeout, _clock);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, cancellationToken);
        try
        {
            var response = await _http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, linked.Token).ConfigureAwait(false);
            if (response.IsSuccessStatusCode)
                return response;
            using (response)
            {
                var problem = await ReadProblemAsync(response, linked.Token).ConfigureAwait(false);
                throw CreateResponseException(name, response, problem);
            }
        }
        catch (OperationCanceledException exception) when (deadline.IsCancellationRequested && !cancellationToken.IsCancellationRequested)
        {
            throw CreateUnavailableException(name, $"did not respond within {Values.DurationText.FormatRounded(timeout)}", exception);
        }
        catch (Exception error) when (error is HttpRequestException or IOException)
        {
            throw CreateUnavailableException(name, $"could not be reached ({error.Message})", error);
        }
    }

    public LockUnavailableException CreateUnavailableException(LockName name, string description, Exception? innerException = null)
    {
        var subject = name.Value == AnyLock ? "The lock service" : $"Lock '{name}' is unavailable: the lock service";
        return new(name, $"{subject} at {Address} {description.TrimEnd('.')}.", innerException);
    }

    /// <summary>Creates the exception for a 404 from an address that worked before. It comes from a proxy without ready backends.</summary>
    public LockUnavailableException CreateNoRouteException(LockName name) =>
        CreateUnavailableException(name, "returned 404", new TransientResponseException(retryAfter: null));

    /// <summary>Creates the exception for a response that isn't a valid result.</summary>
    public Exception CreateResponseException(LockName name, HttpResponseMessage response, ProblemBody? problem) => (response.StatusCode, problem) switch
    {
        (_, null) => CreateUnavailableException(name, "sent a response that is not from a lock service"),
        (HttpStatusCode.Unauthorized, _) => new CommandException(
            ExitCodes.AccessDenied,
            "unauthorized",
            $"the lock service at {Address} requires a valid API key (--api-key, REDISLOCK_API_KEY): {problem.Text}"),
        (HttpStatusCode.Forbidden, _) => new CommandException(
            ExitCodes.AccessDenied,
            "forbidden",
            $"the API key does not allow this operation at the lock service at {Address}: {problem.Text}"),
        (HttpStatusCode.UnprocessableEntity, { Code: "other-kind" }) => new LockUnavailableException(name, problem.Text) { IsOtherKind = true },
        (HttpStatusCode.BadRequest or HttpStatusCode.RequestEntityTooLarge or HttpStatusCode.UnprocessableEntity, _) =>
            CommandException.Usage($"the lock service at {Address} rejected the request: {problem.Text}"),
        (HttpStatusCode.NotFound, { Code: not "not-found" }) => CreateUnavailableException(name, "has no such route, so it might not be a lock service"),
        (HttpStatusCode.InsufficientStorage, _) => CreateUnavailableException(
            name, $"reports that Redis is out of memory: {problem.Text}", new TransientResponseException(response.Headers.RetryAfter?.Delta)),
        var (status, _) when IsTransient(status) =>
            CreateUnavailableException(name, $"returned {(int)status}: {problem.Text}", new TransientResponseException(response.Headers.RetryAfter?.Delta)),
        var (status, _) => CreateUnavailableException(name, $"returned {(int)status}: {problem.Text}"),
    };

    public void Dispose() => _http.Dispose();

    private static async Task<ProblemBody> ReadProblemAsync(HttpResponseMessage response, CancellationToken cancellationToken)
    {
        ProblemBody? problem = null;
        if (response.Content.Headers.ContentType?.MediaType == "application/problem+json")
            problem = await response.Content.ReadFromJsonAsync(ServiceJson.Default.ProblemBody, cancellationToken).ConfigureAwait(false);

        return problem ?? new ProblemBody(Type: null, response.ReasonPhrase, Detail: null);
    }

    // A proxy returns 502 or 504 while the service instances behind it are being replaced.
    public static bool IsTransient(HttpStatusCode status) =>
        status is HttpStatusCode.ServiceUnavailable or HttpStatusCode.TooManyRequests or HttpStatusCode.BadGateway or HttpStatusCode.GatewayTimeout
            or HttpStatusCode.RequestTimeout;
}
